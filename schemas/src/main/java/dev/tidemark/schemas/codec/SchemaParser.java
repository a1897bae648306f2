package dev.tidemark.schemas.codec;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.SchemaReference;
import dev.tidemark.schemas.SchemaText;
import dev.tidemark.schemas.SchemaType;
import dev.tidemark.schemas.avro.AvroSchema;
import dev.tidemark.schemas.format.Guarded;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.format.Referenced;
import dev.tidemark.schemas.json.JsonSchema;
import dev.tidemark.schemas.protobuf.ProtobufSchema;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Parses a schema with its references, within limits. A format's library loads at its first use.
 */
public final class SchemaParser {
  public static final int MAX_CHARS = 512 << 10;
  private static final int MAX_TOTAL_CHARS = 2 << 20;
  private static final int MAX_REFERENCES = 500;

  private final Function<SchemaReference, SchemaText> lookUp;
  private final String type;
  private final Set<SchemaReference> entered = new HashSet<>();
  private final Map<SchemaReference, Referenced> resolved = new LinkedHashMap<>();
  private int chars;

  private SchemaParser(String type, Function<SchemaReference, SchemaText> lookUp) {
    this.type = type;
    this.lookUp = lookUp;
  }

  /** Throws {@link RegistryException} for an invalid schema. */
  public static ParsedSchema parse(
      SchemaText schema, Function<SchemaReference, SchemaText> lookUp) {
    SchemaType type = typeOf(schema);
    SchemaParser parser = new SchemaParser(schema.type(), lookUp);
    parser.resolve(schema);
    List<Referenced> referenced = List.copyOf(parser.resolved.values());
    return Guarded.call(
        RegistryError.INVALID_SCHEMA,
        "Invalid " + type + " schema",
        () ->
            switch (type) {
              case AVRO -> AvroSchema.parse(schema.text(), referenced);
              case JSON -> JsonSchema.parse(schema.text(), referenced);
              case PROTOBUF -> ProtobufSchema.parse(schema.text(), referenced);
            });
  }

  /** Rejects a schema by its size alone, which needs no registry. */
  public static void checkSize(SchemaText schema) {
    if (schema.text().length() > MAX_CHARS) {
      throw invalid(
          "The schema has %d characters, and the limit is %d. Split it with references."
              .formatted(schema.text().length(), MAX_CHARS));
    }
    checkReferenceCount(schema.references().size());
  }

  private static void checkReferenceCount(int count) {
    if (count > MAX_REFERENCES) {
      throw invalid(
          "A schema may have up to %d references, also indirect ones.".formatted(MAX_REFERENCES));
    }
  }

  private static SchemaType typeOf(SchemaText schema) {
    return Arrays.stream(SchemaType.values())
        .filter(type -> type.name().equals(schema.type()))
        .findFirst()
        .orElseThrow(() ->
            invalid(
                "Unknown schemaType '%s'. Use AVRO, JSON or PROTOBUF.".formatted(schema.type())));
  }

  /** Lists each referenced schema after those that it needs. */
  private void resolve(SchemaText schema) {
    chars += schema.text().length();
    if (chars > MAX_TOTAL_CHARS) {
      throw invalid(
          "A schema and its references may have up to %d characters.".formatted(MAX_TOTAL_CHARS));
    }
    for (SchemaReference reference : schema.references()) {
      if (resolved.containsKey(reference)) {
        continue;
      }
      if (!entered.add(reference)) {
        throw invalid(
            "The references are circular: version %d of '%s' needs itself."
                .formatted(reference.version(), reference.subject()));
      }
      checkReferenceCount(entered.size());
      SchemaText target = lookUp.apply(reference);
      if (!target.type().equals(type)) {
        throw invalid(
            "The reference '%s' is of the type %s, not %s."
                .formatted(reference.name(), target.type(), type));
      }
      resolve(target);
      resolved.put(reference, new Referenced(reference.name(), target.text()));
    }
  }

  private static RegistryException invalid(String message) {
    return RegistryError.INVALID_SCHEMA.because(message);
  }
}
