package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecords.RecordFilter;
import org.apache.kafka.common.record.internal.MemoryRecords.RecordFilter.BatchRetention;
import org.apache.kafka.common.record.internal.MemoryRecords.RecordFilter.BatchRetentionResult;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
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
  private ByteBuffer target;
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
    RETAIN_MARKER_AND_HEADER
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
    this.target = ByteBuffer.allocate(bufferBytes);
  }

  /**
   * Filters complete batches, which must follow those of the previous call.
   *
   * @param deleteRetentionMs how long from now tombstones are retained
   * @return the retained batches, valid until the next call
   */
  public ByteBuffer filter(ByteBuffer batches, long nowMs, long deleteRetentionMs) {
    target.clear();
    Adapter adapter = new Adapter(nowMs, deleteRetentionMs);
    // filterTo returns early, with input left over, whenever it has had to enlarge the output.
    for (ByteBuffer rest = batches.slice(); rest.hasRemaining(); ) {
      MemoryRecords.FilterResult result =
          MemoryRecords.readableRecords(rest)
              .filterTo(adapter, target, Codecs.buffers(), Integer.MAX_VALUE);
      if (result.bytesRead() == 0) {
        throw new IllegalArgumentException("The last batch is incomplete");
      }
      target = result.outputBuffer();
      rest.position(rest.position() + result.bytesRead());
    }
    target.flip();
    dropProducers(target, adapter.keptForEpoch);
    return target;
  }

  /**
   * Clears the producer fields of the headers that are retained only to mark the start of an epoch,
   * so that they do not keep a producer or transaction alive.
   */
  private static void dropProducers(ByteBuffer batches, Set<Long> baseOffsets) {
    if (baseOffsets.isEmpty()) {
      return;
    }
    int position = 0;
    for (RecordBatch batch : MemoryRecords.readableRecords(batches.duplicate()).batches()) {
      if (baseOffsets.contains(batch.baseOffset()) && Objects.equals(batch.countOrNull(), 0)) {
        DefaultRecordBatch.writeEmptyHeader(
            batches.duplicate().position(position),
            batch.magic(),
            RecordBatch.NO_PRODUCER_ID,
            RecordBatch.NO_PRODUCER_EPOCH,
            RecordBatch.NO_SEQUENCE,
            batch.baseOffset(),
            batch.lastOffset(),
            batch.partitionLeaderEpoch(),
            batch.timestampType(),
            batch.maxTimestamp(),
            false,
            false);
      }
      position += batch.sizeInBytes();
    }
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

  private final class Adapter extends RecordFilter {
    /**
     * Base offsets of the batches whose headers are retained only because they start a leader
     * epoch.
     */
    final Set<Long> keptForEpoch = new HashSet<>();

    /** The batch whose records are being filtered; null if all of them are deleted. */
    private @Nullable Batch current;

    Adapter(long nowMs, long deleteRetentionMs) {
      super(nowMs, deleteRetentionMs);
    }

    @Override
    protected BatchRetentionResult checkBatchRetention(RecordBatch batch) {
      Batch info = describe(batch);
      Disposition disposition = rules.dispositionOf(info);
      current = disposition == Disposition.DELETE ? null : info;
      boolean startsEpoch = batch.partitionLeaderEpoch() > lastLeaderEpoch;
      lastLeaderEpoch = batch.partitionLeaderEpoch();
      BatchRetentionResult result = retentionOf(disposition);
      if (startsEpoch && result.batchRetention != BatchRetention.RETAIN_EMPTY) {
        keptForEpoch.add(batch.baseOffset());
        return new BatchRetentionResult(
            BatchRetention.RETAIN_EMPTY, result.containsMarkerForEmptyTxn);
      }
      return result;
    }

    private static BatchRetentionResult retentionOf(Disposition disposition) {
      return switch (disposition) {
        case DELETE -> new BatchRetentionResult(BatchRetention.DELETE, false);
        case DELETE_IF_EMPTY -> new BatchRetentionResult(BatchRetention.DELETE_EMPTY, false);
        case RETAIN_HEADER -> new BatchRetentionResult(BatchRetention.RETAIN_EMPTY, false);
        case RETAIN_MARKER -> new BatchRetentionResult(BatchRetention.DELETE_EMPTY, true);
        case RETAIN_MARKER_AND_HEADER ->
            new BatchRetentionResult(BatchRetention.RETAIN_EMPTY, true);
      };
    }

    @Override
    protected boolean shouldRetainRecord(RecordBatch batch, Record record) {
      Batch info = current;
      return info != null
          && rules.shouldRetain(info, record.offset(), record.key(), !record.hasValue());
    }
  }
}
