package dev.tidemark.schemas.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import org.jspecify.annotations.Nullable;

/**
 * What a record of {@code _schemas} is about.
 *
 * @param subject null for a global config or mode
 * @param version 0 unless the type is {@link #SCHEMA}
 */
public record StoreKey(String type, @Nullable String subject, int version) {
  public static final String SCHEMA = "SCHEMA";
  public static final String CONFIG = "CONFIG";
  public static final String MODE = "MODE";
  public static final String DELETE_SUBJECT = "DELETE_SUBJECT";
  static final String CLEAR_SUBJECT = "CLEAR_SUBJECT";
  static final String NOOP = "NOOP";

  public static StoreKey of(String type, @Nullable String subject) {
    return new StoreKey(type, subject, 0);
  }

  static StoreKey parse(String text) {
    JsonNode key = JsonText.parse(text);
    return new StoreKey(
        key.path("keytype").asText(), key.path("subject").textValue(), key.path("version").asInt());
  }

  /** Confluent's spelling. Compaction compares bytes, so the order of the fields matters. */
  String text() {
    ObjectNode key = JsonText.object().put("keytype", type);
    if (subject != null) {
      key.put("subject", subject);
    }
    return (type.equals(SCHEMA) ? key.put("version", version).put("magic", 1) : key.put("magic", 0))
        .toString();
  }

  /** A context has ids of its own, so its subjects cannot be served among the others. */
  boolean isInContext() {
    return subject != null && subject.startsWith(":.");
  }
}
