package dev.tidemark.cli.records;

import static dev.tidemark.cli.common.JsonBytes.BASE64;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.tidemark.cli.common.JsonBytes;
import dev.tidemark.cli.schema.DecodeOptions;
import dev.tidemark.schemas.codec.RecordCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/** A record as one line of JSON, which {@code consume} prints and {@code produce} reads. */
final class JsonLine {
  private static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
                  .build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  /**
   * The topic, offset, schemas and errors describe a record that was read. Of these, a write uses
   * only a schema's Protobuf message.
   */
  private static final Set<String> FIELDS =
      Set.of(
          "topic",
          "partition",
          "offset",
          "timestamp",
          "key",
          "keyBase64",
          "keyJson",
          "keySchema",
          "keyError",
          "value",
          "valueBase64",
          "valueJson",
          "valueSchema",
          "valueError",
          "headers");

  private static final Set<String> HEADER_FIELDS = Set.of("key", "value", "valueBase64");
  private static final String SHAPE =
      "give one object per line, in UTF-8 and with LF or CR LF line ends, such as {\"key\":\"k\",\"value\":\"v\"}, or leave --format out to write each line as a value";
  private static final int MAX_SHOWN_CHARS = 80;

  private JsonLine() {}

  static byte[] format(ConsumerRecord<byte[], byte[]> record, DecodeOptions decoding)
      throws IOException {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("topic", record.topic());
    document.put("partition", record.partition());
    document.put("offset", record.offset());
    document.put("timestamp", record.timestamp() < 0 ? null : record.timestamp());
    decoding.put(document, "key", record.key(), RecordLines.headersOf(record));
    decoding.put(document, "value", record.value(), RecordLines.headersOf(record));
    List<Object> headers = new ArrayList<>();
    record.headers().forEach(one -> headers.add(JsonBytes.header(one.key(), wrap(one.value()))));
    document.put("headers", headers);
    return MAPPER.writeValueAsBytes(document);
  }

  private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }

  /** {@code partition} overrides that of the line, and {@code extraHeaders} follow its own. */
  static ProducerRecord<byte[], byte[]> parse(
      byte[] line,
      String topic,
      @Nullable Integer partition,
      boolean byKey,
      List<Header> extraHeaders,
      InputSchemas schemas)
      throws InvalidLineException {
    JsonNode record = read(line, schemas);
    requireObject(record, FIELDS, SHAPE);
    // A forgotten value must not delete its key.
    if (!record.has("value") && !record.has("value" + BASE64)) {
      throw new InvalidLineException("has no value", "give \"value\": null for a tombstone");
    }
    List<Header> headers = headers(record.path("headers"));
    headers.addAll(extraHeaders);
    Long named = number(record, "partition", Integer.MAX_VALUE, "a whole number from 0");
    return new ProducerRecord<>(
        topic,
        partition != null || byKey || named == null ? partition : Integer.valueOf(named.intValue()),
        number(record, "timestamp", Long.MAX_VALUE, "whole milliseconds since 1970"),
        content(record, "key", headers, schemas),
        content(record, "value", headers, schemas),
        headers);
  }

  private static JsonNode read(byte[] line, InputSchemas schemas) throws InvalidLineException {
    try (JsonParser parser = MAPPER.createParser(line)) {
      // Jackson would also read UTF-16, which has no byte offsets.
      if (parser.nextToken() != JsonToken.START_OBJECT
          || parser.currentLocation().getByteOffset() < 0) {
        throw new InvalidLineException("has no JSON object where one is expected", SHAPE);
      }
      ObjectNode record = MAPPER.createObjectNode();
      for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        JsonToken token = parser.nextToken();
        String part = name.replaceFirst("^(key|value)Json$", "$1");
        if (record.has(part)) {
          throw new InvalidLineException(
              "has both " + part + " and " + part + "Json", "give one of them");
        }
        if (!part.equals(name) && !schemas.encodes(part)) {
          throw new InvalidLineException("has " + name, "give --" + part + "-schema to encode it");
        }
        if (schemas.encodes(part)) {
          record.put(part, token == JsonToken.VALUE_NULL ? null : jsonText(parser, line));
        } else if ((name.equals("key") || name.equals("value")) && token.isStructStart()) {
          record.put(name, source(parser, line));
        } else {
          record.set(name, MAPPER.readTree(parser));
        }
      }
      if (parser.nextToken() != null) {
        throw new IOException("Trailing token after the object");
      }
      return record;
    } catch (IOException e) {
      String reason =
          e instanceof JsonProcessingException syntax
              ? syntax.getOriginalMessage()
              : e.getMessage();
      throw new InvalidLineException("is not valid JSON: " + quoted(String.valueOf(reason)), SHAPE);
    }
  }

  private static String jsonText(JsonParser parser, byte[] line) throws IOException {
    if (parser.currentToken().isStructStart()) {
      return source(parser, line);
    }
    return parser.hasToken(JsonToken.VALUE_STRING)
        ? new TextNode(parser.getText()).toString()
        : parser.getText();
  }

  /** Bytes in Base64 are written as they are. */
  private static byte @Nullable [] content(
      JsonNode record, String part, List<Header> headers, InputSchemas schemas)
      throws InvalidLineException {
    if (!schemas.encodes(part) || !record.hasNonNull(part)) {
      return bytes(record, part);
    }
    // Consumers would prefer the id in that header to the one that the encoder writes.
    headers.removeIf(header -> header.key().equals(RecordCodec.idHeaderOf(part)));
    return schemas.encode(
        part, bytes(record, part), record.path(part + "Schema").path("message").asText(""));
  }

  /** The text of an object or array as it is: parsing and printing it could change its numbers. */
  private static String source(JsonParser parser, byte[] line) throws IOException {
    int start = (int) parser.currentTokenLocation().getByteOffset();
    int end = (int) parser.skipChildren().currentLocation().getByteOffset();
    return UTF_8.newDecoder().decode(ByteBuffer.wrap(line, start, end - start)).toString();
  }

  static String shortened(String text) {
    return text.length() > MAX_SHOWN_CHARS ? text.substring(0, MAX_SHOWN_CHARS) + "..." : text;
  }

  /** Shortens and escapes text from the input, so that it fits into one line of an error. */
  private static String quoted(String text) {
    return new TextNode(shortened(text)).toString();
  }

  private static void requireObject(JsonNode node, Set<String> fields, String remedy)
      throws InvalidLineException {
    if (!node.isObject()) {
      throw new InvalidLineException("has no JSON object where one is expected", remedy);
    }
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      if (!fields.contains(field.getKey())) {
        throw new InvalidLineException("has the unknown field " + quoted(field.getKey()), remedy);
      }
    }
  }

  private static List<Header> headers(JsonNode array) throws InvalidLineException {
    String remedy = "give headers as [{\"key\":\"k\",\"value\":\"v\"}]";
    if (!array.isArray() && !array.isMissingNode() && !array.isNull()) {
      throw new InvalidLineException("has headers that are not an array", remedy);
    }
    List<Header> headers = new ArrayList<>();
    for (JsonNode header : array) {
      requireObject(header, HEADER_FIELDS, remedy);
      byte[] key = bytes(header, "key");
      if (key == null) {
        throw new InvalidLineException("has a header without a key", remedy);
      }
      headers.add(new RecordHeader(new String(key, UTF_8), bytes(header, "value")));
    }
    return headers;
  }

  private static @Nullable Long number(JsonNode object, String name, long max, String expected)
      throws InvalidLineException {
    if (!object.hasNonNull(name)) {
      return null;
    }
    JsonNode node = object.get(name);
    if (!node.isIntegralNumber()
        || !node.canConvertToLong()
        || node.longValue() < 0
        || node.longValue() > max) {
      throw new InvalidLineException(
          "has an invalid " + name, "give " + expected + ", or leave it out");
    }
    return node.longValue();
  }

  private static byte @Nullable [] bytes(JsonNode object, String name) throws InvalidLineException {
    boolean isBase64 = object.has(name + BASE64);
    if (isBase64 && object.has(name)) {
      throw new InvalidLineException(
          "has both " + name + " and " + name + BASE64, "give one of them");
    }
    String field = isBase64 ? name + BASE64 : name;
    if (!object.hasNonNull(field)) {
      return null;
    }
    String text = object.get(field).textValue();
    if (text == null) {
      throw new InvalidLineException(
          "has a " + field + " that is not a string", "put it in double quotes");
    }
    if (isBase64) {
      try {
        return Base64.getDecoder().decode(text);
      } catch (IllegalArgumentException e) {
        throw new InvalidLineException(
            "has an invalid " + field, "use standard Base64 without line breaks");
      }
    }
    if (!UTF_8.newEncoder().canEncode(text)) {
      throw new InvalidLineException(
          "has a " + field + " that is not valid Unicode", "use " + field + BASE64 + " for bytes");
    }
    return text.getBytes(UTF_8);
  }
}
