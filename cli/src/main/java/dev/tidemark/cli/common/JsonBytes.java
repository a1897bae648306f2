package dev.tidemark.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Puts keys, values and headers into JSON documents, in the form of the HTTP API. */
public final class JsonBytes {
  /** The suffix of a field that holds bytes in Base64. */
  public static final String BASE64 = "Base64";

  private JsonBytes() {}

  /** Puts valid UTF-8 as text, and other bytes in Base64 under {@code name + "Base64"}. */
  public static void put(
      Map<String, @Nullable Object> document, String name, @Nullable ByteBuffer bytes) {
    if (bytes == null) {
      document.put(name, null);
      return;
    }
    try {
      document.put(name, UTF_8.newDecoder().decode(bytes.duplicate()).toString());
    } catch (CharacterCodingException e) {
      document.put(
          name + BASE64, UTF_8.decode(Base64.getEncoder().encode(bytes.duplicate())).toString());
    }
  }

  public static Map<String, @Nullable Object> header(String key, @Nullable ByteBuffer value) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("key", key);
    put(document, "value", value);
    return document;
  }
}
