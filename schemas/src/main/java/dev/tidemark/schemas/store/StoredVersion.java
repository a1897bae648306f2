package dev.tidemark.schemas.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.SchemaText;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One version of a subject.
 *
 * @param otherFields the JSON of those fields of its record that this registry does not use, if any
 */
public record StoredVersion(
    String subject,
    int version,
    int id,
    StoredSchema schema,
    boolean isDeleted,
    @Nullable String otherFields) {
  private static final List<String> FIELDS =
      List.of("subject", "version", "id", "schemaType", "references", "schema", "deleted");

  /** Measured: the objects around a version, and its index entries. */
  private static final int OVERHEAD_BYTES = 600;

  /** {@code value} is consumed. */
  static StoredVersion parse(StoreKey key, ObjectNode value) {
    if (key.subject() == null || !value.path("id").isInt()) {
      throw new IllegalArgumentException("it has no subject or no id");
    }
    SchemaText text = SchemaText.from(value);
    int id = value.get("id").asInt();
    boolean isDeleted = value.path("deleted").asBoolean();
    UUID guid =
        value.path("guid").isTextual() ? UUID.fromString(value.get("guid").asText()) : text.guid();
    value.remove(FIELDS);
    return new StoredVersion(
        key.subject(),
        key.version(),
        id,
        new StoredSchema(text, guid),
        isDeleted,
        value.isEmpty() ? null : value.toString());
  }

  public StoreKey key() {
    return new StoreKey(StoreKey.SCHEMA, subject, version);
  }

  public ObjectNode toJson() {
    ObjectNode value =
        JsonText.object().put("subject", subject).put("version", version).put("id", id);
    schema.text().writeTo(value).put("deleted", isDeleted);
    return otherFields == null ? value : value.setAll((ObjectNode) JsonText.parse(otherFields));
  }

  /** Whether another registry has stored a field of that name with a value. */
  public boolean has(String field) {
    return otherFields != null && !JsonText.parse(otherFields).path(field).isEmpty();
  }

  public StoredVersion asDeleted() {
    return new StoredVersion(subject, version, id, schema, true, otherFields);
  }

  long heapBytes() {
    return OVERHEAD_BYTES * (1L + schema.text().references().size() / 2)
        + subject.length()
        + schema.text().text().length()
        + (otherFields == null ? 0 : otherFields.length());
  }
}
