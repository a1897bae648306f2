package dev.tidemark.schemas.avro;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.internal.Accessor;

/**
 * Converts Avro's JSON encoding to its binary encoding. Unlike Avro's decoder it names the field
 * that is wrong, fills in defaults, and also takes a union's value without its wrapper.
 */
final class JsonToAvro {
  /** Bounds both the search for a union's branch and the expansion of defaults. */
  private static final int MAX_STEPS = 2_000_000;

  private static final int MAX_BYTES = 8 << 20;
  private static final Set<String> SPECIAL_NUMBERS = Set.of("NaN", "Infinity", "-Infinity");

  private final Buffer bytes = new Buffer();
  private final BinaryEncoder out = EncoderFactory.get().directBinaryEncoder(bytes, null);
  private int steps;
  private boolean isInDefault;

  private static final class Buffer extends ByteArrayOutputStream {
    void truncate(int size) {
      count = size;
    }
  }

  private static final class MismatchException extends IOException {
    private static final long serialVersionUID = 1L;

    MismatchException(String path, String problem) {
      super((path.isEmpty() ? "the value" : "field '" + path.substring(1) + "'") + " " + problem);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  static byte[] convert(Schema schema, JsonNode json) throws IOException {
    JsonToAvro record = new JsonToAvro();
    if (schema.getType() == Schema.Type.BYTES) {
      return record.bytesOf(schema, json, "");
    }
    record.write(schema, json, "");
    return record.bytes.toByteArray();
  }

  private void write(Schema schema, JsonNode json, String path) throws IOException {
    if (++steps > MAX_STEPS || bytes.size() > MAX_BYTES) {
      throw new IOException("it is too large, or its unions need their wrappers");
    }
    if (!hasShapeOf(schema, json)) {
      throw new MismatchException(path, "must be " + describe(schema));
    }
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(json.asBoolean());
      case INT, LONG -> out.writeLong(json.asLong());
      case FLOAT -> out.writeFloat(Float.parseFloat(json.asText()));
      case DOUBLE -> out.writeDouble(Double.parseDouble(json.asText()));
      case STRING -> out.writeString(json.asText());
      case BYTES -> out.writeBytes(bytesOf(schema, json, path));
      case FIXED -> out.writeFixed(bytesOf(schema, json, path));
      case ENUM -> out.writeEnum(schema.getEnumOrdinal(json.asText()));
      case RECORD -> writeRecord(schema, json, path);
      case UNION -> writeUnion(schema, json, path);
      case ARRAY -> {
        out.setItemCount(json.size());
        for (int i = 0; i < json.size(); i++) {
          write(schema.getElementType(), json.get(i), path + "." + i);
        }
        out.writeArrayEnd();
      }
      case MAP -> {
        out.setItemCount(json.size());
        for (Map.Entry<String, JsonNode> entry : json.properties()) {
          out.writeString(entry.getKey());
          write(schema.getValueType(), entry.getValue(), path + "." + entry.getKey());
        }
        out.writeMapEnd();
      }
    }
  }

  /** Looks only at the top of the value, and accepts any branch of a union. */
  static boolean hasShapeOfAny(Schema schema, JsonNode json) {
    return schema.isUnion()
        ? schema.getTypes().stream().anyMatch(branch -> hasShapeOf(branch, json))
        : hasShapeOf(schema, json);
  }

  private static boolean hasShapeOf(Schema schema, JsonNode json) {
    if (AvroDecimal.of(schema) != null) {
      return json.isNumber() || json.isTextual();
    }
    return switch (schema.getType()) {
      case NULL -> json.isNull();
      case BOOLEAN -> json.isBoolean();
      case INT -> json.isIntegralNumber() && json.canConvertToInt();
      case LONG -> json.isIntegralNumber() && json.canConvertToLong();
      case FLOAT, DOUBLE -> json.isNumber() || SPECIAL_NUMBERS.contains(json.asText());
      case STRING, BYTES -> json.isTextual();
      case FIXED -> json.isTextual() && json.asText().length() == schema.getFixedSize();
      case ENUM -> json.isTextual() && schema.hasEnumSymbol(json.asText());
      case RECORD, MAP -> json.isObject();
      case ARRAY -> json.isArray();
      case UNION -> true;
    };
  }

  private static String describe(Schema schema) {
    AvroDecimal decimal = AvroDecimal.of(schema);
    if (decimal != null) {
      return decimal.describe();
    }
    return switch (schema.getType()) {
      case ENUM -> "one of " + schema.getEnumSymbols();
      case FIXED -> "a string of " + schema.getFixedSize() + " characters";
      case RECORD, MAP -> "an object";
      default -> "of the type " + schema.getFullName();
    };
  }

  private void writeRecord(Schema schema, JsonNode json, String path) throws IOException {
    for (Map.Entry<String, JsonNode> given : json.properties()) {
      if (schema.getField(given.getKey()) == null) {
        throw new MismatchException(path + "." + given.getKey(), "is not in " + schema.getName());
      }
    }
    for (Schema.Field field : schema.getFields()) {
      JsonNode value =
          json.has(field.name()) ? json.get(field.name()) : Accessor.defaultValue(field);
      if (value == null) {
        throw new MismatchException(path + "." + field.name(), "is missing, and has no default");
      }
      boolean wasInDefault = isInDefault;
      isInDefault |= !json.has(field.name());
      try {
        write(field.schema(), value, path + "." + field.name());
      } finally {
        isInDefault = wasInDefault;
      }
    }
  }

  private void writeUnion(Schema schema, JsonNode json, String path) throws IOException {
    List<Schema> branches = schema.getTypes();
    int start = bytes.size();
    MismatchException first = null;
    for (boolean isWrapped : new boolean[] {true, false}) {
      for (int i = 0; i < branches.size(); i++) {
        Schema branch = branches.get(i);
        JsonNode value =
            !isWrapped ? json : json.size() == 1 ? json.get(branch.getFullName()) : null;
        if (value != null && (isWrapped || hasShapeOf(branch, value))) {
          try {
            out.writeIndex(i);
            write(branch, value, path);
            return;
          } catch (MismatchException e) {
            bytes.truncate(start);
            first = first == null ? e : first;
          }
        }
      }
    }
    throw first != null ? first : new MismatchException(path, "must be " + describe(schema));
  }

  private byte[] bytesOf(Schema schema, JsonNode json, String path) throws MismatchException {
    AvroDecimal decimal = AvroDecimal.of(schema);
    // A decimal's default is its raw bytes.
    byte[] value =
        decimal == null || (isInDefault && json.isTextual())
            ? latin1(json, path)
            : decimal.toBytes(json);
    if (value == null
        || (schema.getType() == Schema.Type.FIXED && value.length != schema.getFixedSize())) {
      throw new MismatchException(path, "must be " + describe(schema));
    }
    return value;
  }

  private static byte[] latin1(JsonNode json, String path) throws MismatchException {
    if (!json.isTextual() || !ISO_8859_1.newEncoder().canEncode(json.asText())) {
      throw new MismatchException(
          path, "must be a string with a character from 0 to 255 for each byte");
    }
    return json.asText().getBytes(ISO_8859_1);
  }
}
