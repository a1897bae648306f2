package dev.tidemark.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A schema that has not been parsed.
 *
 * @param type usually the name of a {@link SchemaType}; another registry may have stored others
 */
public record SchemaText(String type, String text, List<SchemaReference> references) {
  public SchemaText {
    references = List.copyOf(references);
  }

  /** Reads the fields that requests, responses and stored records have in common. */
  public static SchemaText from(JsonNode json) {
    if (!json.path("schema").isTextual()) {
      throw RegistryError.INVALID_SCHEMA.because(
          "The field 'schema' must be a string with the schema's text.");
    }
    JsonNode listed = json.path("references");
    if (json.hasNonNull("references") && !listed.isArray()) {
      throw RegistryError.INVALID_SCHEMA.because("The field 'references' must be an array.");
    }
    List<SchemaReference> references = new ArrayList<>(0);
    for (JsonNode one : listed) {
      if (!one.path("name").isTextual() || !one.path("subject").isTextual()) {
        throw RegistryError.INVALID_SCHEMA.because(
            "Each reference needs a name, a subject and a version.");
      }
      references.add(
          new SchemaReference(
              one.get("name").asText(), one.get("subject").asText(), one.path("version").asInt()));
    }
    String type = json.path("schemaType").asText("");
    return new SchemaText(
        type.isEmpty() ? SchemaType.AVRO.name() : type.intern(),
        json.get("schema").asText(),
        references);
  }

  /** The opposite of {@link #from}. */
  public ObjectNode writeTo(ObjectNode json) {
    json.put("schemaType", type);
    if (!references.isEmpty()) {
      ArrayNode listed = json.putArray("references");
      for (SchemaReference one : references) {
        listed
            .addObject()
            .put("name", one.name())
            .put("subject", one.subject())
            .put("version", one.version());
      }
    }
    return json.put("schema", text);
  }

  public SchemaText withText(String other) {
    return new SchemaText(type, other, references);
  }

  /** The MD5 of the text and the references, which Confluent's registry calls the GUID. */
  public UUID guid() {
    MessageDigest md5;
    try {
      md5 = MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JDK has MD5", e);
    }
    md5.update(text.getBytes(UTF_8));
    for (SchemaReference one : references) {
      md5.update((one.name() + one.subject()).getBytes(UTF_8));
      md5.update(ByteBuffer.allocate(Integer.BYTES).putInt(one.version()).flip());
    }
    ByteBuffer digest = ByteBuffer.wrap(md5.digest());
    return new UUID(digest.getLong(), digest.getLong());
  }
}
