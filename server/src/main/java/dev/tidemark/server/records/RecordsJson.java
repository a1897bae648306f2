package dev.tidemark.server.records;

import static io.netty.handler.codec.http.HttpResponseStatus.UNPROCESSABLE_ENTITY;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.schemas.codec.RecordCodec;
import dev.tidemark.server.http.HttpException;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records of a read result as JSON, as many as fit the limits. Skips control batches,
 * and the batches of the aborted transactions that the result lists.
 */
final class RecordsJson {
  /**
   * The largest batch, after decompression. Once a response has decoded half this many bytes, no
   * further batch is added to it.
   */
  static final int MAX_BATCH_BYTES = 8 << 20;

  private static final int CHEAP_BYTES = 32 << 10;

  private final JsonGenerator json;
  private final int maxRecords;
  private final boolean base64;
  private final @Nullable Position given;
  private final Served served;
  private final Map<Long, ArrayDeque<AbortedTxn>> abortedByProducer;
  private @Nullable SchemaDecoding schemas;
  private int records;
  private int headers;
  private long decodedBytes;
  private long lastOffset;
  private int lastEpoch;
  private boolean complete;

  RecordsJson(JsonGenerator json, ReadRequest request, Served served) {
    this(
        json,
        served,
        request.maxRecords(),
        request.encoding() == ReadRequest.Encoding.BASE64,
        request.read().token());
  }

  /** {@code given} is the request's token. */
  RecordsJson(
      JsonGenerator json, Served served, int maxRecords, boolean base64, @Nullable Position given) {
    this.json = json;
    this.maxRecords = maxRecords;
    this.base64 = base64;
    this.given = given;
    this.served = served;
    this.abortedByProducer =
        served.stable().aborted().stream()
            .collect(
                Collectors.groupingBy(
                    AbortedTxn::producerId, Collectors.toCollection(ArrayDeque::new)));
  }

  /** Decodes keys and values by their schemas, unless {@code decoding} is null. */
  RecordsJson with(@Nullable SchemaDecoding decoding) {
    schemas = decoding;
    return this;
  }

  /** Whether decoding is quick enough for the event loop. */
  static boolean isCheap(Served served) {
    if (served.batches().remaining() > CHEAP_BYTES) {
      return false;
    }
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(served.batches()).batches()) {
      if (batch.isCompressed()) {
        return false;
      }
    }
    return true;
  }

  /** Writes the fields {@code records}, {@code nextOffset} and {@code token}. */
  void write() throws IOException {
    writeRecords();
    json.writeStringField("token", Tokens.text(position()));
  }

  void writeRecords() throws IOException {
    json.writeArrayFieldStart("records");
    complete = writeBatches();
    json.writeEndArray();
    json.writeNumberField("nextOffset", nextOffset());
  }

  int count() {
    return records;
  }

  long nextOffset() {
    return complete ? served.nextOffset() : lastOffset + 1;
  }

  @Nullable Position position() {
    return complete ? served.position() : lastReturned();
  }

  private Position lastReturned() {
    Position end = Objects.requireNonNull(served.position());
    return given != null && given.offset() >= lastOffset
        ? given
        : new Position(end.topicId(), end.partition(), lastOffset, lastEpoch);
  }

  private boolean writeBatches() throws IOException {
    int position = served.batches().position();
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(served.batches()).batches()) {
      ByteBuffer payload =
          served
              .batches()
              .slice(position + BatchHeader.SIZE, batch.sizeInBytes() - BatchHeader.SIZE);
      position += batch.sizeInBytes();
      if (!batch.isValid()) {
        return stopAt(
            Errors.CORRUPT_MESSAGE,
            "has an invalid checksum. Read from another broker, and run 'tidemark verify'",
            batch.baseOffset(),
            batch.nextOffset());
      }
      if (!batch.isControlBatch()
          && !isAborted(batch)
          && !writeBatch((DefaultRecordBatch) batch, payload)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether the batch belongs to an aborted transaction. Both the batches and each producer's
   * aborted transactions must be in offset order.
   */
  private boolean isAborted(MutableRecordBatch batch) {
    ArrayDeque<AbortedTxn> aborted = abortedByProducer.get(batch.producerId());
    if (aborted == null) {
      return false;
    }
    while (!aborted.isEmpty() && aborted.element().lastOffset() < batch.baseOffset()) {
      aborted.remove();
    }
    return !aborted.isEmpty() && aborted.element().firstOffset() <= batch.baseOffset();
  }

  private boolean writeBatch(DefaultRecordBatch batch, ByteBuffer payload) throws IOException {
    int count = batch.countOrNull();
    if (count == 0) {
      return true;
    }
    if (records > 0 && decodedBytes >= MAX_BATCH_BYTES / 2) {
      return false;
    }
    ByteBuffer in = batch.isCompressed() ? decompress(batch, payload) : payload;
    if (in.remaining() > MAX_BATCH_BYTES) {
      return stopAt(
          Errors.RECORD_LIST_TOO_LARGE,
          "is in a batch of more than "
              + MAX_BATCH_BYTES
              + " uncompressed bytes. Use a Kafka client, or continue at nextOffset",
          batch.baseOffset(),
          batch.nextOffset());
    }
    decodedBytes += in.remaining();
    for (int i = 0; i < count; i++) {
      if (!writeRecord(batch, Objects.requireNonNull(next(in)))) {
        return false;
      }
    }
    return true;
  }

  private static ByteBuffer decompress(DefaultRecordBatch batch, ByteBuffer payload)
      throws IOException {
    try (InputStream in =
        Compression.of(batch.compressionType())
            .build()
            .wrapForInput(payload, batch.magic(), BufferSupplier.NO_CACHING)) {
      return ByteBuffer.wrap(in.readNBytes(MAX_BATCH_BYTES + 1));
    }
  }

  /**
   * Decodes and writes one record; returns false if the response is full. Kafka's decoder is not
   * used, because it allocates all of a record's headers before their number can be checked.
   */
  private boolean writeRecord(DefaultRecordBatch batch, ByteBuffer in) throws IOException {
    in.get(); // attributes
    long timestampMs = batch.baseTimestamp() + ByteUtils.readVarlong(in);
    long offset = batch.baseOffset() + ByteUtils.readVarint(in);
    if (offset < served.startOffset()) {
      return true;
    }
    if (records == maxRecords || (records > 0 && schemas != null && schemas.isFull())) {
      return false;
    }
    ByteBuffer key = next(in);
    ByteBuffer value = next(in);
    int headerCount = ByteUtils.readVarint(in);
    headers += headerCount;
    if (headers > RecordRoutes.MAX_HEADERS) {
      return stopAt(
          Errors.MESSAGE_TOO_LARGE,
          "has more than "
              + RecordRoutes.MAX_HEADERS
              + " headers. Use a Kafka client, or continue at nextOffset",
          offset,
          offset + 1);
    }
    json.writeStartObject();
    json.writeNumberField("offset", offset);
    json.writeNumberField("leaderEpoch", batch.partitionLeaderEpoch());
    json.writeNumberField(
        "timestamp",
        batch.timestampType() == TimestampType.LOG_APPEND_TIME
            ? batch.maxTimestamp()
            : timestampMs);
    writePart("key", key, in, headerCount);
    writePart("value", value, in, headerCount);
    json.writeArrayFieldStart("headers");
    for (int i = 0; i < headerCount; i++) {
      json.writeStartObject();
      writeContent("key", next(in), false);
      writeContent("value", next(in), base64);
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
    records++;
    lastOffset = offset;
    lastEpoch = batch.partitionLeaderEpoch();
    return true;
  }

  /**
   * Ends the response before an unreadable record, or throws an error if no record has been written
   * yet.
   */
  private boolean stopAt(Errors error, String problem, long offset, long nextOffset) {
    if (records == 0) {
      throw new HttpException(
              UNPROCESSABLE_ENTITY, error.name(), "Offset " + offset + " " + problem + ".")
          .with("nextOffset", nextOffset);
    }
    return false;
  }

  private static @Nullable ByteBuffer next(ByteBuffer in) {
    return Utils.readBytes(in, ByteUtils.readVarint(in));
  }

  /** {@code headers} is positioned at the record's headers, and stays there. */
  private void writePart(
      String name, @Nullable ByteBuffer content, ByteBuffer headers, int headerCount)
      throws IOException {
    if (schemas == null
        || content == null
        || !schemas.write(
            json, name, Utils.toArray(content), idHeader(name, headers.duplicate(), headerCount))) {
      writeContent(name, content, base64);
    }
  }

  private static byte @Nullable [] idHeader(String part, ByteBuffer headers, int count) {
    ByteBuffer wanted = UTF_8.encode(RecordCodec.idHeaderOf(part));
    ByteBuffer last = null;
    for (int i = 0; i < count; i++) {
      boolean matches = wanted.equals(next(headers));
      ByteBuffer value = next(headers);
      last = matches ? value : last;
    }
    return last == null ? null : Utils.toArray(last);
  }

  private void writeContent(String name, @Nullable ByteBuffer content, boolean base64)
      throws IOException {
    if (content == null) {
      json.writeNullField(name);
      return;
    }
    int start = content.arrayOffset() + content.position();
    if (!base64 && isText(content)) {
      json.writeFieldName(name);
      json.writeUTF8String(content.array(), start, content.remaining());
    } else {
      json.writeFieldName(name + "Base64");
      json.writeBinary(content.array(), start, content.remaining());
    }
  }

  private static boolean isText(ByteBuffer content) {
    for (int i = content.position(); i < content.limit(); i++) {
      byte b = content.get(i);
      if (b >= 0 && b < ' ' && b != '\t' && b != '\n' && b != '\r') {
        return false;
      }
    }
    return ByteBufUtil.isText(Unpooled.wrappedBuffer(content), UTF_8);
  }
}
