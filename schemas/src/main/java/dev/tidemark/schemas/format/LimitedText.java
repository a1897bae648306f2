package dev.tidemark.schemas.format;

import java.io.IOException;
import java.io.Writer;

/** Collects a decoded record's JSON. A few bytes can stand for a text of any length. */
public final class LimitedText extends Writer {
  private static final int MAX_CHARS = 4 << 20;

  private final StringBuilder text = new StringBuilder();

  @Override
  public void write(char[] chars, int offset, int length) throws IOException {
    if (length > MAX_CHARS - text.length()) {
      throw new IOException("its JSON has more than " + MAX_CHARS + " characters");
    }
    text.append(chars, offset, length);
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}

  @Override
  public String toString() {
    return text.toString();
  }
}
