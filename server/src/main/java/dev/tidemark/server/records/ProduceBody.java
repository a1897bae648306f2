package dev.tidemark.server.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import dev.tidemark.schemas.codec.RecordCodec;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.records.RecordSchemas.Encoder;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** Parses {@code {"records": [...]}} as a stream, so that memory stays proportional to the body. */
final class ProduceBody {
  private static final JsonFactory FACTORY =
      JsonFactory.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();
  private static final String SHAPE =
      "{\"records\":[{\"key\":\"k\",\"value\":\"v\"}]}; to store the body itself as one value, send it as text/plain";

  private final JsonParser json;
  private final long nowMs;
  private final @Nullable Encoder keys;
  private final @Nullable Encoder values;
  private int headerCount;
  private long encodedBytes;

  private ProduceBody(
      JsonParser json, long nowMs, @Nullable Encoder keys, @Nullable Encoder values) {
    this.keys = keys;
    this.values = values;
    this.json = json;
    this.nowMs = nowMs;
  }

  /** With an encoder, a key or value is JSON of any type, which a schema turns into bytes. */
  static List<SimpleRecord> parse(
      byte[] body, long nowMs, @Nullable Encoder keys, @Nullable Encoder values) {
    try (JsonParser json = FACTORY.createParser(body)) {
      return new ProduceBody(json, nowMs, keys, values).records();
    } catch (IOException e) {
      throw HttpException.invalid(
          "Invalid JSON: %s. Send %s."
              .formatted(
                  e instanceof JsonProcessingException syntax
                      ? syntax.getOriginalMessage()
                      : e.getMessage(),
                  SHAPE));
    }
  }

  private List<SimpleRecord> records() throws IOException {
    expect(
        json.nextToken() == JsonToken.START_OBJECT
            && "records".equals(json.nextFieldName())
            && json.nextToken() == JsonToken.START_ARRAY,
        SHAPE);
    List<SimpleRecord> records = new ArrayList<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      if (records.size() == RecordRoutes.MAX_RECORDS) {
        throw HttpException.tooLarge(
            "The request has more than " + RecordRoutes.MAX_RECORDS + " records. Split it.");
      }
      records.add(record());
    }
    expect(!records.isEmpty(), "at least one record");
    expect(
        json.nextToken() == JsonToken.END_OBJECT && json.nextToken() == null,
        "nothing after the records");
    return records;
  }

  private SimpleRecord record() throws IOException {
    expect(json.isExpectedStartObjectToken(), "a record object");
    Content key = new Content();
    Content value = new Content();
    long timestampMs = nowMs;
    List<Header> headers = new ArrayList<>();
    while (json.nextValue() != JsonToken.END_OBJECT) {
      switch (json.currentName()) {
        case "key", "keyBase64", "keyJson" -> key.read(keys);
        case "value", "valueBase64", "valueJson" -> value.read(values);
        case "timestamp" -> {
          expect(
              json.isExpectedNumberIntToken() && json.getLongValue() >= 0,
              "milliseconds since 1970");
          timestampMs = json.getLongValue();
        }
        case "headers" -> {
          expect(json.isExpectedStartArrayToken(), "an array of headers");
          while (json.nextToken() != JsonToken.END_ARRAY) {
            headers.add(header());
          }
        }
        default -> throw unexpected("key, keyBase64, value, valueBase64, timestamp or headers");
      }
    }
    // Require an explicit value, so that a forgotten one does not become a tombstone in a compacted
    // topic.
    expect(value.present, "a value or valueBase64; null writes a tombstone");
    // Consumers would prefer the id in such a header to the one that the encoder has written.
    headers.removeIf(one -> key.isEncoded && one.key().equals(RecordCodec.idHeaderOf("key")));
    headers.removeIf(one -> value.isEncoded && one.key().equals(RecordCodec.idHeaderOf("value")));
    return new SimpleRecord(timestampMs, key.bytes, value.bytes, headers.toArray(Header[]::new));
  }

  private Header header() throws IOException {
    expect(json.isExpectedStartObjectToken(), "a header object");
    if (++headerCount > RecordRoutes.MAX_HEADERS) {
      throw HttpException.tooLarge(
          "The request has more than " + RecordRoutes.MAX_HEADERS + " headers. Split it.");
    }
    Content key = new Content();
    Content value = new Content();
    while (json.nextValue() != JsonToken.END_OBJECT) {
      switch (json.currentName()) {
        case "key" -> key.read(null);
        case "value", "valueBase64" -> value.read(null);
        default -> throw unexpected("key, value or valueBase64");
      }
    }
    if (key.bytes == null) {
      throw unexpected("a header key");
    }
    return new RecordHeader(new String(key.bytes, UTF_8), value.bytes);
  }

  /** A key or value, given as text or in Base64. */
  private final class Content {
    private boolean present;
    private boolean isEncoded;
    private byte @Nullable [] bytes;

    void read(@Nullable Encoder encoder) throws IOException {
      expect(!present, "either text or Base64, not both");
      present = true;
      if (json.hasToken(JsonToken.VALUE_NULL)) {
        return;
      }
      if (encoder != null && !json.currentName().endsWith("Base64")) {
        StringWriter text = new StringWriter();
        try (JsonGenerator copy = FACTORY.createGenerator(text)) {
          copyExactly(copy);
        }
        bytes = encoder.encode(text.toString());
        isEncoded = true;
        encodedBytes += bytes.length;
        if (encodedBytes
            > RecordsJson.MAX_BATCH_BYTES) { // defaults can make a record far larger than its JSON
          throw HttpException.tooLarge(
              "The encoded records exceed "
                  + RecordsJson.MAX_BATCH_BYTES
                  + " bytes. Split the request.");
        }
        return;
      }
      expect(
          !json.currentName().endsWith("Json"), "the parameter key-schema or value-schema with it");
      expect(json.hasToken(JsonToken.VALUE_STRING), "a string or null");
      String text = json.getText();
      if (json.currentName().endsWith("Base64")) {
        try {
          bytes = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
          throw unexpected("standard Base64 without line breaks");
        }
      } else {
        bytes = text.getBytes(UTF_8);
        expect(new String(bytes, UTF_8).equals(text), "valid Unicode; use Base64 for other bytes");
      }
    }
  }

  /** Copies the current value without rounding its numbers. */
  private void copyExactly(JsonGenerator copy) throws IOException {
    copy.copyCurrentEventExact(json);
    while (!copy.getOutputContext().inRoot()) {
      json.nextToken();
      copy.copyCurrentEventExact(json);
    }
  }

  private void expect(boolean holds, String expected) {
    if (!holds) {
      throw unexpected(expected);
    }
  }

  private HttpException unexpected(String expected) {
    return HttpException.invalid(
        "Invalid body at '%s': expected %s."
            .formatted(json.getParsingContext().pathAsPointer(), expected));
  }
}
