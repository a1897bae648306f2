package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Limits the strings in a request, since responses, records and error messages repeat them. */
public final class RequestText {
  /** Names and ids up to this length do not count toward any limit. */
  public static final int ORDINARY_LENGTH = 255;

  /** How much text may be copied for the entries of one request. */
  public static final int MAX_REPEATED_CHARS = 8 << 20;

  private static final int MAX_BYTES_PER_CHAR = 3;

  private long repeatedChars;

  private RequestText() {}

  /** True if the text fits in a string field of the protocol or of a record. */
  public static boolean fits(String text) {
    return text.length() <= Short.MAX_VALUE / MAX_BYTES_PER_CHAR
        || Utils.utf8Length(text) <= Short.MAX_VALUE;
  }

  /**
   * Returns the text, or throws if it would not fit in a string field when encoded again. That can
   * happen because each invalid UTF-8 byte is decoded as U+FFFD, which encodes as three bytes.
   */
  static String encodable(String text) {
    if (text.indexOf('\uFFFD') >= 0 && !fits(text)) {
      throw new RequestLimitException(
          "a string is not valid UTF-8 and would grow beyond %d bytes; send valid UTF-8"
              .formatted(Short.MAX_VALUE));
    }
    return text;
  }

  /**
   * Returns an error if long names or ids would be copied too often, and null otherwise. A name is
   * copied once per entry nested under it; for example, a group id is copied for each offset.
   * Consumes {@code body}, which must be well-formed.
   */
  static @Nullable InvalidRequestException excess(ApiKeys api, short version, ByteBuffer body) {
    RequestText text = new RequestText();
    long _ = text.countEntries(api.messageType.requestSchemas()[version].read(body));
    return text.repeatedChars <= MAX_REPEATED_CHARS
        ? null
        : new InvalidRequestException(
            "The lengths of the names and ids above %d characters, times their entries, exceed %d. Use shorter ones or send several requests."
                .formatted(ORDINARY_LENGTH, MAX_REPEATED_CHARS));
  }

  private long countEntries(Struct struct) {
    long entries = 0;
    long longChars = 0;
    for (BoundField field : struct.schema().fields()) {
      Object value = struct.get(field);
      if (value instanceof Object[] array) {
        for (Object entry : array) {
          entries += 1 + (entry instanceof Struct inner ? countEntries(inner) : 0);
        }
      } else if (value instanceof String text
          && text.length() > ORDINARY_LENGTH
          && !field.def.name.endsWith("_regex")) { // a regex is stored once, and has its own limits
        longChars += text.length();
      }
    }
    repeatedChars += longChars * entries;
    return entries;
  }
}
