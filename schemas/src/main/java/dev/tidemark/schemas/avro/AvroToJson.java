package dev.tidemark.schemas.avro;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.LimitedText;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.DecoderFactory;

/**
 * Converts Avro's binary encoding to its JSON encoding. Avro's datum readers are not used, because
 * they allocate whatever length a record claims, and load the classes that a schema names.
 */
final class AvroToJson {
  private static final JsonFactory FACTORY = new JsonFactory();

  private final BinaryDecoder in;
  private final JsonGenerator out;
  private final int payloadBytes;

  private AvroToJson(byte[] payload, JsonGenerator out) {
    this.in = DecoderFactory.get().binaryDecoder(payload, null);
    this.out = out;
    this.payloadBytes = payload.length;
  }

  static String convert(Schema schema, byte[] payload) throws IOException {
    LimitedText text = new LimitedText();
    try (JsonGenerator out = FACTORY.createGenerator(text)) {
      AvroToJson record = new AvroToJson(payload, out);
      if (schema.getType() == Schema.Type.BYTES) { // the serializers write no length for it
        record.writeBytes(schema, payload);
      } else {
        record.write(schema);
        if (!record.in.isEnd()) {
          throw new IOException("bytes are left after its last field");
        }
      }
    } catch (EOFException e) {
      throw new IOException("it ends too early", e);
    }
    return text.toString();
  }

  private void write(Schema schema) throws IOException {
    switch (schema.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(in.readBoolean());
      case INT -> out.writeNumber(in.readInt());
      case LONG -> out.writeNumber(in.readLong());
      case FLOAT -> out.writeNumber(in.readFloat());
      case DOUBLE -> out.writeNumber(in.readDouble());
      case STRING -> out.writeString(new String(bytes(in.readLong()), UTF_8));
      case BYTES -> writeBytes(schema, bytes(in.readLong()));
      case FIXED -> writeBytes(schema, bytes(schema.getFixedSize()));
      case ENUM -> out.writeString(oneOf(schema.getEnumSymbols()));
      case UNION -> writeBranch(oneOf(schema.getTypes()));
      case RECORD -> {
        startObject();
        for (Schema.Field field : schema.getFields()) {
          out.writeFieldName(field.name());
          write(field.schema());
        }
        out.writeEndObject();
      }
      case ARRAY -> {
        out.writeStartArray();
        for (long left = in.readArrayStart();
            left > 0;
            left = left == 1 ? in.arrayNext() : left - 1) {
          write(schema.getElementType());
        }
        out.writeEndArray();
      }
      case MAP -> {
        startObject();
        for (long left = in.readMapStart(); left > 0; left = left == 1 ? in.mapNext() : left - 1) {
          out.writeFieldName(new String(bytes(in.readLong()), UTF_8));
          write(schema.getValueType());
        }
        out.writeEndObject();
      }
    }
  }

  private void writeBytes(Schema schema, byte[] bytes) throws IOException {
    AvroDecimal decimal = AvroDecimal.of(schema);
    if (decimal == null) {
      out.writeString(new String(bytes, ISO_8859_1));
    } else {
      out.writeNumber(decimal.toNumber(bytes));
    }
  }

  private void writeBranch(Schema branch) throws IOException {
    if (branch.getType() == Schema.Type.NULL) {
      out.writeNull();
      return;
    }
    startObject();
    out.writeFieldName(branch.getFullName());
    write(branch);
    out.writeEndObject();
  }

  private void startObject() throws IOException {
    if (out.getOutputContext().getNestingDepth() >= JsonText.MAX_DEPTH - 1) {
      throw new IOException("it is nested too deeply");
    }
    out.writeStartObject();
  }

  private <T> T oneOf(List<T> choices) throws IOException {
    int index = in.readInt();
    if (index < 0 || index >= choices.size()) {
      throw new IOException("it has an unknown union branch or enum symbol");
    }
    return choices.get(index);
  }

  private byte[] bytes(long length) throws IOException {
    if (length < 0 || length > payloadBytes) {
      throw new EOFException();
    }
    byte[] bytes = new byte[(int) length];
    in.readFixed(bytes);
    return bytes;
  }
}
