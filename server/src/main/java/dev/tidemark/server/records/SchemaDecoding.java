package dev.tidemark.server.records;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.codec.RecordCodec;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.registry.NodeRegistry;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds the decoded form of a key or value to a record's JSON. One serves one response, and blocks
 * while it fetches schemas.
 */
public final class SchemaDecoding {
  private static final long TIMEOUT_MS = 3_000;

  /** A few bytes can decode to megabytes, so the batches' size does not bound the response. */
  private static final long MAX_CHARS = 4 << 20;

  private final RecordCodec codec;
  private long chars;
  private boolean writesText;
  private @Nullable String outage;

  public SchemaDecoding(NodeRegistry registry, HttpCall user) {
    this.codec = registry.codec(user, TIMEOUT_MS);
  }

  /**
   * Writes the decoded JSON as a string in the field {@code NAME}, for a page, whose parser would
   * round large numbers.
   */
  public SchemaDecoding asText() {
    writesText = true;
    return this;
  }

  /** Starts the limit on decoded text anew, for a caller that has dropped the earlier records. */
  public void resetLimit() {
    chars = 0;
  }

  /** Why the registry could not be asked for some record's schema; null if it always could. */
  public @Nullable String outage() {
    return outage;
  }

  /** Whether the response should end before the next record. */
  boolean isFull() {
    return chars > MAX_CHARS;
  }

  /**
   * Writes {@code NAMEJson} and {@code NAMESchema}, or else {@code NAMEError} if the bytes seem to
   * name a schema.
   *
   * @return whether the content was written
   */
  boolean write(JsonGenerator json, String name, byte[] bytes, byte @Nullable [] idHeader)
      throws IOException {
    if (!RecordCodec.namesSchema(bytes, idHeader)) {
      return false;
    }
    try {
      RecordCodec.Decoded decoded = codec.decode(bytes, idHeader);
      chars += decoded.content().json().length();
      if (writesText) {
        json.writeStringField(name, decoded.content().json());
      } else {
        json.writeFieldName(name + "Json");
        json.writeRawValue(decoded.content().json());
      }
      json.writeObjectFieldStart(name + "Schema");
      for (Map.Entry<String, Object> field : decoded.schemaFields().entrySet()) {
        json.writeObjectField(field.getKey(), field.getValue());
      }
      json.writeEndObject();
      return true;
    } catch (RegistryException e) {
      if (e.error() == RegistryError.UNAVAILABLE) {
        outage = e.getMessage();
      }
      json.writeStringField(name + "Error", e.getMessage());
      return false;
    }
  }
}
