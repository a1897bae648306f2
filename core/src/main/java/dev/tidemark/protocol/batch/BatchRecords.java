package dev.tidemark.protocol.batch;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/** Reads the individual records of a validated batch, for the rare cases that need them. */
public final class BatchRecords {
  private static final int CONTROL_KEY_BYTES = 4;
  private static final int MARKER_VALUE_BYTES = 6;

  private BatchRecords() {}

  /** A record's timestamp and offset. */
  public record TimestampAndOffset(long timestampMs, long offset) {}

  /**
   * A transaction's commit or abort marker.
   *
   * @param commit false for an abort
   */
  public record EndMarker(boolean commit, int coordinatorEpoch) {}

  /**
   * Returns the first record of the batch at {@code position} whose timestamp and offset are at
   * least the given ones, or null.
   */
  public static @Nullable TimestampAndOffset firstAtOrAfter(
      ByteBuffer buffer, int position, long timestampMs, long startOffset) throws IOException {
    BatchHeader header = new BatchHeader().wrap(buffer, position);
    String unavailable = CodecAvailability.failure(header.compressionId());
    if (unavailable != null) {
      throw new IOException(unavailable); // skipping the batch would give a wrong offset
    }
    try (RecordCursor cursor = RecordCursor.over(buffer, header)) {
      for (int i = 0; i < header.recordCount() && cursor.next(); i++) {
        long recordMs = recordTimestampMs(header, cursor);
        long offset = header.baseOffset() + cursor.offsetDelta();
        if (recordMs >= timestampMs && offset >= startOffset) {
          return new TimestampAndOffset(recordMs, offset);
        }
      }
    }
    return null;
  }

  /** Receives a record's key. */
  @FunctionalInterface
  public interface KeyVisitor {
    /** {@code key} is null for a record without one. */
    void onKey(long offset, @Nullable ByteBuffer key);
  }

  /** Visits the keys of the batch at {@code position}, which must be complete and valid. */
  public static void forEachKey(ByteBuffer buffer, int position, KeyVisitor visitor) {
    forEachRecord(
        buffer, position, (offset, timestampMs, key, value, headers) -> visitor.onKey(offset, key));
  }

  /** Receives a record; key and value are null if it has none. */
  @FunctionalInterface
  public interface RecordVisitor {
    void onRecord(
        long offset,
        long timestampMs,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value,
        Header[] headers);
  }

  /** Like {@link #forEachKey}, but visits whole records. */
  public static void forEachRecord(ByteBuffer buffer, int position, RecordVisitor visitor) {
    BatchHeader header = new BatchHeader().wrap(buffer, position);
    ByteBuffer slice =
        buffer.duplicate().limit(position + (int) header.sizeInBytes()).position(position).slice();
    MutableRecordBatch batch = MemoryRecords.readableRecords(slice).batches().iterator().next();
    try (CloseableIterator<Record> records = batch.streamingIterator(Codecs.buffers())) {
      while (records.hasNext()) {
        Record record = records.next();
        visitor.onRecord(
            record.offset(), record.timestamp(), record.key(), record.value(), record.headers());
      }
    }
  }

  private static long recordTimestampMs(BatchHeader header, RecordCursor cursor) {
    return header.isLogAppendTime()
        ? header.maxTimestampMs()
        : header.baseTimestampMs() + cursor.timestampDelta();
  }

  /** Returns the batch's transaction marker, or null if it is any other kind of batch. */
  public static @Nullable EndMarker endMarker(ByteBuffer buffer, int position) {
    BatchHeader header = new BatchHeader().wrap(buffer, position);
    if (!header.isControl() || header.recordCount() < 1) {
      return null;
    }
    ByteBuffer batch =
        buffer.duplicate().limit(position + (int) header.sizeInBytes()).position(position).slice();
    MutableRecordBatch parsed = MemoryRecords.readableRecords(batch).batches().iterator().next();
    Record record = parsed.iterator().next();
    ByteBuffer key = record.key();
    ByteBuffer value = record.value();
    if (key == null
        || value == null
        || key.remaining() < CONTROL_KEY_BYTES
        || value.remaining() < MARKER_VALUE_BYTES) {
      return null;
    }
    short type = key.getShort(key.position() + 2);
    if (type != 0 && type != 1) {
      return null;
    }
    return new EndMarker(type == 1, value.getInt(value.position() + 2));
  }

  /**
   * Re-encodes a validated batch with consecutive offsets, and with the topic's codec if it has
   * one.
   */
  public static ByteBuffer rebuild(ByteBuffer records, BatchRules rules) {
    BatchHeader header = new BatchHeader().wrap(records, records.position());
    int compressionId = rules.compressionId() < 0 ? header.compressionId() : rules.compressionId();
    MutableRecordBatch batch =
        MemoryRecords.readableRecords(records.duplicate()).batches().iterator().next();
    ByteBufferOutputStream out =
        new ByteBufferOutputStream((int) header.sizeInBytes() + BatchHeader.SIZE);
    MemoryRecordsBuilder builder =
        new MemoryRecordsBuilder(
            out,
            BatchHeader.MAGIC_V2,
            Codecs.codec(compressionId, rules),
            header.isLogAppendTime() ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
            0L,
            header.isLogAppendTime() ? header.maxTimestampMs() : -1L,
            header.hasProducerId() ? header.producerId() : -1L,
            header.producerEpoch(),
            header.baseSequence(),
            header.isTransactional(),
            false,
            header.leaderEpoch(),
            Integer.MAX_VALUE);
    try (CloseableIterator<Record> iterator = batch.streamingIterator(Codecs.buffers())) {
      while (iterator.hasNext()) {
        builder.append(new SimpleRecord(iterator.next()));
      }
    }
    return builder.build().buffer();
  }
}
