package dev.tidemark.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** Reads every text file that users write: UTF-8, or what a byte order mark declares. */
public final class EditedText {
  private static final int MAX_BYTES = 16 << 20;

  /** The file is in another encoding, or is binary. */
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    NotTextException() {
      super("it is not UTF-8 text; save it as UTF-8");
    }
  }

  private EditedText() {}

  /**
   * Reads and closes a file, and returns its text with LF line endings. A failure's message is a
   * clause to put after the file's name.
   */
  public static String read(InputStream file) throws IOException {
    try (file) {
      byte[] bytes = file.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException(
            "it is larger than " + (MAX_BYTES >> 20) + " MiB, which suggests the wrong file");
      }
      String text = new YamlUnicodeReader(new ByteArrayInputStream(bytes)).readAllAsString();
      if (text.contains("\0")) { // UTF-16 without a mark is often valid UTF-8
        throw new NotTextException();
      }
      // Concatenated files have marks on later lines too.
      return text.replaceAll("\r\n?", "\n").replace("\n\uFEFF", "\n");
    } catch (CharacterCodingException e) {
      throw new NotTextException();
    }
  }
}
