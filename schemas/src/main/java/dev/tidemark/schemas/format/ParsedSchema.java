package dev.tidemark.schemas.format;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A valid schema, with all that it references. Immutable. */
public interface ParsedSchema {
  /** The text to store. Spacing, comments and the form in which it was sent make no difference. */
  String canonicalText();

  /** Like {@link #canonicalText}, but sorted wherever the order has no meaning. */
  String normalizedText();

  /** Two schemas with equal references are the same if this is equal. */
  default String identity() {
    return canonicalText();
  }

  /** The text for {@code format=serialized}; null if the format has no such form. */
  default @Nullable String serialized() {
    return null;
  }

  /**
   * Why this schema cannot read all that {@code writer} can write, with the field and the rule in
   * each entry. Empty if it can. Both must have the same type.
   */
  List<String> problemsReading(ParsedSchema writer);

  /**
   * Converts what follows a record's schema id. The payload is not trusted.
   *
   * @throws IOException if it does not fit the schema; so may any unchecked exception
   */
  Content decode(byte[] payload) throws IOException;

  /** The opposite of {@link #decode}. */
  byte[] encode(Content content) throws IOException;

  /**
   * A key or value.
   *
   * @param messageType a Protobuf message's full name; null for the schema's first, and in other
   *     formats
   */
  record Content(String json, @Nullable String messageType) {}
}
