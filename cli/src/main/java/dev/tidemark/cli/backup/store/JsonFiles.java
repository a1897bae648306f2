package dev.tidemark.cli.backup.store;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.common.FailureText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** JSON documents in gzip files, whose CRC reveals damage. */
final class JsonFiles {
  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(JsonParser.Feature.AUTO_CLOSE_SOURCE);

  private JsonFiles() {}

  static <T> T read(Storage storage, String key, Class<T> type) throws IOException {
    return decode(storage.nameOf(key), bytesOf(storage, key), type);
  }

  static byte[] bytesOf(Storage storage, String key) throws IOException {
    try (InputStream in = storage.read(key, Long.MAX_VALUE)) {
      if (in == null) {
        throw new DamagedFileException(storage.nameOf(key), "is missing");
      }
      return in.readAllBytes();
    }
  }

  static <T> T decode(String name, byte[] file, Class<T> type) throws IOException {
    try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(file))) {
      T document = MAPPER.readValue(in, type);
      in.transferTo(OutputStream.nullOutputStream()); // the CRC is at the end
      return document;
    } catch (ZipException | EOFException | JsonProcessingException e) {
      throw new DamagedFileException(name, "is damaged (" + FailureText.clause(e) + ")");
    }
  }

  static byte[] encode(Object document) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(file)) {
      MAPPER.writeValue(out, document);
    }
    return file.toByteArray();
  }
}
