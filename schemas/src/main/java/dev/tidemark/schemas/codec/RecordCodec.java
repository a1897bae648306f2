package dev.tidemark.schemas.codec;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.SchemaType;
import dev.tidemark.schemas.format.Guarded;
import dev.tidemark.schemas.format.ParsedSchema;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Converts keys and values between Confluent's wire format and JSON. It remembers the schemas that
 * it has fetched and its failures to fetch them, so use one for each request or command. Not
 * thread-safe; calls block while the source does.
 */
public final class RecordCodec {
  private static final byte WITH_ID = 0;
  private static final byte WITH_GUID = 1;
  private static final int ID_BYTES = 1 + Integer.BYTES;
  private static final int GUID_BYTES = 1 + 2 * Long.BYTES;
  private static final int MAX_CACHED = 64;

  private final SchemaSource source;
  private final Map<Object, Supplier<Loaded>> loaded = new HashMap<>();

  /**
   * A decoded key or value.
   *
   * @param schemaId an {@link Integer}, or else a {@link UUID}
   */
  public record Decoded(Object schemaId, String schemaType, ParsedSchema.Content content) {
    /** What the commands and the HTTP API say about the schema. */
    public Map<String, Object> schemaFields() {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put(
          schemaId instanceof UUID ? "guid" : "id",
          schemaId instanceof UUID ? schemaId.toString() : schemaId);
      fields.put("type", schemaType);
      Optional.ofNullable(content.messageType()).ifPresent(name -> fields.put("message", name));
      return fields;
    }
  }

  private record Loaded(String type, ParsedSchema schema) {}

  public RecordCodec(SchemaSource source) {
    this.source = source;
  }

  /**
   * The header that can carry the schema's id of the "key" or "value", instead of its first bytes.
   */
  public static String idHeaderOf(String part) {
    return "__" + part + "_schema_id";
  }

  /** Whether the bytes may name a schema. Many binary numbers look like that too. */
  public static boolean namesSchema(byte[] bytes, byte @Nullable [] idHeader) {
    return idLength(idHeader != null ? idHeader : bytes) > 0;
  }

  private static int idLength(byte[] bytes) {
    if (bytes.length >= ID_BYTES && bytes[0] == WITH_ID) {
      return ID_BYTES;
    }
    return bytes.length >= GUID_BYTES && bytes[0] == WITH_GUID ? GUID_BYTES : 0;
  }

  /**
   * Throws {@link RegistryException} with the reason if the bytes cannot be decoded.
   *
   * @param idHeader the value of the {@linkplain #idHeaderOf header}, if the record has it
   */
  public Decoded decode(byte[] bytes, byte @Nullable [] idHeader) {
    byte[] whole =
        idHeader == null
            ? bytes
            : ByteBuffer.allocate(idHeader.length + bytes.length).put(idHeader).put(bytes).array();
    int idLength = idLength(whole);
    if (idLength == 0) {
      throw RegistryError.INVALID_RECORD.because("It does not start with a schema id.");
    }
    ByteBuffer prefix = ByteBuffer.wrap(whole, 1, idLength - 1);
    Object id =
        idLength == ID_BYTES ? prefix.getInt() : new UUID(prefix.getLong(), prefix.getLong());
    Loaded schema = load(id);
    byte[] payload = Arrays.copyOfRange(whole, idLength, whole.length);
    return new Decoded(
        id,
        schema.type,
        Guarded.call(
            RegistryError.INVALID_RECORD,
            "It cannot be read with schema " + id,
            () -> schema.schema.decode(payload)));
  }

  private Loaded load(Object id) {
    if (loaded.size() >= MAX_CACHED && !loaded.containsKey(id)) {
      loaded.clear();
    }
    return loaded.computeIfAbsent(id, this::fetch).get();
  }

  private Supplier<Loaded> fetch(Object id) {
    try {
      SchemaText text = id instanceof UUID guid ? source.byGuid(guid) : source.byId((Integer) id);
      Loaded schema = new Loaded(text.type(), parse(text));
      return () -> schema;
    } catch (RegistryException e) {
      return () -> {
        throw e;
      };
    }
  }

  private ParsedSchema parse(SchemaText text) {
    return SchemaParser.parse(text, one -> source.version(one.subject(), one.version()).schema());
  }

  /**
   * Returns a function from JSON to bytes, by the subject's latest version. It throws {@link
   * RegistryException} for JSON that does not fit.
   *
   * @param messageType the Protobuf message; null for the schema's first
   */
  public Function<String, byte[]> encoder(String subject, @Nullable String messageType) {
    SchemaSource.Registered latest = source.version(subject, SchemaSource.LATEST);
    if (messageType != null && !latest.schema().type().equals(SchemaType.PROTOBUF.name())) {
      throw RegistryError.INVALID_RECORD.because(
          "Only Protobuf has message types, and '%s' is %s."
              .formatted(subject, latest.schema().type()));
    }
    ParsedSchema schema = parse(latest.schema());
    return json -> {
      byte[] payload =
          Guarded.call(
              RegistryError.INVALID_RECORD,
              "It does not fit schema %d of '%s'".formatted(latest.id(), subject),
              () -> schema.encode(new ParsedSchema.Content(json, messageType)));
      return ByteBuffer.allocate(ID_BYTES + payload.length)
          .put(WITH_ID)
          .putInt(latest.id())
          .put(payload)
          .array();
    };
  }
}
