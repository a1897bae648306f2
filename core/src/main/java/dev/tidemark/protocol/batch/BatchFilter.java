package dev.tidemark.protocol.batch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Objects;
import java.util.OptionalLong;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Removes records from stored batches for compaction. Retained records keep their offsets, so
 * batches can have gaps, and a batch that loses records is rewritten with its own codec. A batch
 * that retains tombstones, or the marker of an empty transaction, gets its delete horizon in the
 * base timestamp (KIP-534).
 *
 * <p>The header of each leader epoch's first batch is always retained, because followers and
 * recovery derive an epoch's start offset from the batches. If the derived offset were too late, a
 * leader would miss that a replica has diverged. If it were too early, committed records would be
 * truncated and their tokens reported as lost.
 */
public final class BatchFilter {
  private final Rules rules;
  private final ByteBufferOutputStream target;
  private int lastLeaderEpoch = RecordBatch.NO_PARTITION_LEADER_EPOCH;

  /** Decides what to retain. Called first for a batch, then for each of its records. */
  public interface Rules {
    Disposition dispositionOf(Batch batch);

    boolean shouldRetain(Batch batch, long offset, @Nullable ByteBuffer key, boolean isTombstone);
  }

  /** Whether a batch is deleted or retained. */
  public enum Disposition {
    /** Deletes the batch with all its records. */
    DELETE,
    /** Deletes the batch if no record is retained. */
    DELETE_IF_EMPTY,
    /** Retains the header even if no record is retained. */
    RETAIN_HEADER,
    /** Retains the marker of an empty transaction, and sets its delete horizon. */
    RETAIN_MARKER,
    /** Like {@code RETAIN_MARKER}, and also retains the header once the marker is deleted. */
    RETAIN_MARKER_AND_HEADER;

    boolean retainsHeader() {
      return this == RETAIN_HEADER || this == RETAIN_MARKER_AND_HEADER;
    }

    boolean retainsMarker() {
      return this == RETAIN_MARKER || this == RETAIN_MARKER_AND_HEADER;
    }
  }

  /**
   * The header fields that the rules need.
   *
   * @param commit whether a transaction marker is a commit; null for all other batches
   * @param deleteHorizonMs when its tombstones or its marker may be deleted, on the wall clock
   */
  public record Batch(
      long baseOffset,
      long lastOffset,
      long producerId,
      short producerEpoch,
      boolean isTransactional,
      boolean isControl,
      @Nullable Boolean commit,
      OptionalLong deleteHorizonMs) {}

  /** {@code bufferBytes} is the initial size of the output buffer. */
  public BatchFilter(Rules rules, int bufferBytes) {
    this.rules = rules;
    this.target = new ByteBufferOutputStream(bufferBytes);
  }

  /**
   * Filters complete batches, which must follow those of the previous call.
   *
   * @param deleteRetentionMs how long from now tombstones are retained
   * @return the retained batches, valid until the next call
   */
  public ByteBuffer filter(ByteBuffer batches, long nowMs, long deleteRetentionMs) {
    target.buffer().clear();
    long horizonMs = nowMs + Math.min(deleteRetentionMs, Long.MAX_VALUE - nowMs);
    int position = batches.position();
    for (RecordBatch batch : MemoryRecords.readableRecords(batches.slice()).batches()) {
      try {
        filterBatch(batch, batches.slice(position, batch.sizeInBytes()), horizonMs);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      position += batch.sizeInBytes();
    }
    if (position != batches.limit()) {
      throw new IllegalArgumentException("The last batch is incomplete");
    }
    return target.buffer().flip();
  }

  private void filterBatch(RecordBatch batch, ByteBuffer bytes, long horizonMs) throws IOException {
    Batch info = describe(batch);
    Disposition disposition = rules.dispositionOf(info);
    boolean startsEpoch = batch.partitionLeaderEpoch() > lastLeaderEpoch;
    lastLeaderEpoch = batch.partitionLeaderEpoch();
    RetainedRecords retained =
        disposition == Disposition.DELETE ? new RetainedRecords(batch) : select(batch, info);
    if (retained.count() == 0) {
      if (disposition.retainsHeader() || startsEpoch) {
        writeEmptyBatch(batch, disposition.retainsHeader());
      }
    } else if (info.deleteHorizonMs().isEmpty()
        && (retained.hasTombstone() || disposition.retainsMarker())) {
      retained.write(bytes, OptionalLong.of(horizonMs), target);
    } else if (Objects.equals(batch.countOrNull(), retained.count())) {
      target.write(bytes);
    } else {
      retained.write(bytes, info.deleteHorizonMs(), target);
    }
  }

  private RetainedRecords select(RecordBatch batch, Batch info) {
    RetainedRecords retained = new RetainedRecords(batch);
    try (CloseableIterator<Record> records = batch.streamingIterator(Codecs.buffers())) {
      for (int i = 0; records.hasNext(); i++) {
        Record record = records.next();
        if (rules.shouldRetain(info, record.offset(), record.key(), !record.hasValue())) {
          retained.add(i, record);
        }
      }
    }
    return retained;
  }

  /**
   * A header that only marks the start of an epoch loses its producer fields, so that it does not
   * keep a producer or transaction alive.
   */
  private void writeEmptyBatch(RecordBatch batch, boolean keepsProducer) {
    ByteBuffer header = ByteBuffer.allocate(BatchHeader.SIZE);
    DefaultRecordBatch.writeEmptyHeader(
        header,
        batch.magic(),
        keepsProducer ? batch.producerId() : RecordBatch.NO_PRODUCER_ID,
        keepsProducer ? batch.producerEpoch() : RecordBatch.NO_PRODUCER_EPOCH,
        keepsProducer ? batch.baseSequence() : RecordBatch.NO_SEQUENCE,
        batch.baseOffset(),
        batch.lastOffset(),
        batch.partitionLeaderEpoch(),
        batch.timestampType(),
        batch.maxTimestamp(),
        keepsProducer && batch.isTransactional(),
        keepsProducer && batch.isControlBatch());
    target.write(header.flip());
  }

  private static Batch describe(RecordBatch batch) {
    Boolean commit = null;
    Iterator<Record> records = batch.isControlBatch() ? batch.iterator() : null;
    if (records != null && records.hasNext()) {
      ControlRecordType type = ControlRecordType.parse(records.next().key());
      commit =
          switch (type) {
            case COMMIT -> Boolean.TRUE;
            case ABORT -> Boolean.FALSE;
            default -> null;
          };
    }
    return new Batch(
        batch.baseOffset(),
        batch.lastOffset(),
        batch.producerId(),
        batch.producerEpoch(),
        batch.isTransactional(),
        batch.isControlBatch(),
        commit,
        batch.deleteHorizonMs());
  }

  /** A batch without records, producer or timestamp, which only takes up its offsets. */
  public static ByteBuffer emptyBatch(long baseOffset, long lastOffset, int leaderEpoch) {
    ByteBuffer batch = ByteBuffer.allocate(BatchHeader.SIZE);
    DefaultRecordBatch.writeEmptyHeader(
        batch,
        RecordBatch.MAGIC_VALUE_V2,
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        RecordBatch.NO_SEQUENCE,
        baseOffset,
        lastOffset,
        leaderEpoch,
        TimestampType.CREATE_TIME,
        RecordBatch.NO_TIMESTAMP,
        false,
        false);
    return batch.clear();
  }
}
