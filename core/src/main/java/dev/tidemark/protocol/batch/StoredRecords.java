package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/** Decodes stored batches into individual records, for tools. */
public final class StoredRecords {
  private StoredRecords() {}

  /**
   * A stored record.
   *
   * @param control whether it is a transaction marker
   * @param sequence null unless an idempotent producer wrote it
   */
  public record Stored(
      long offset,
      int leaderEpoch,
      long timestampMs,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<StoredHeader> headers,
      boolean control,
      boolean transactional,
      @Nullable ProducerSequence sequence) {}

  /** Identifies a record of an idempotent producer within a partition, across retries. */
  public record ProducerSequence(long producerId, short producerEpoch, int sequence) {}

  public record StoredHeader(String key, @Nullable ByteBuffer value) {}

  /** Returns all records except epoch markers. An incomplete batch at the end is ignored. */
  public static List<Stored> of(ByteBuffer batches) {
    List<Stored> all = new ArrayList<>();
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
      if (batch.isControlBatch() && !batch.hasProducerId()) {
        continue;
      }
      try (CloseableIterator<Record> records = batch.streamingIterator(Codecs.buffers())) {
        while (records.hasNext()) {
          all.add(stored(batch, records.next()));
        }
      }
    }
    return all;
  }

  private static Stored stored(MutableRecordBatch batch, Record record) {
    List<StoredHeader> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      headers.add(new StoredHeader(header.key(), wrapped(header.value())));
    }
    return new Stored(
        record.offset(),
        batch.partitionLeaderEpoch(),
        record.timestamp(),
        copy(record.key()),
        copy(record.value()),
        headers,
        batch.isControlBatch(),
        batch.isTransactional(),
        record.sequence() < 0
            ? null
            : new ProducerSequence(batch.producerId(), batch.producerEpoch(), record.sequence()));
  }

  private static @Nullable ByteBuffer wrapped(byte @Nullable [] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }

  private static @Nullable ByteBuffer copy(@Nullable ByteBuffer from) {
    return from == null ? null : ByteBuffer.allocate(from.remaining()).put(from.duplicate()).flip();
  }

  /**
   * The offset after the last complete batch, which compaction may have emptied; -1 without one.
   */
  public static long nextOffset(ByteBuffer batches) {
    long next = -1;
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
      next = batch.nextOffset();
    }
    return next;
  }
}
