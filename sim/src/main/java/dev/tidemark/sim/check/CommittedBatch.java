package dev.tidemark.sim.check;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** A copy of a batch, taken from the leader's log when the batch was committed. */
final class CommittedBatch {
  final RecordBatch batch;

  // Copied from the header, since every search of the model compares them.
  final long baseOffset;
  final long lastOffset;

  /** The transaction that the batch belongs to or ends. */
  final @Nullable TransactionSpan span;

  /** The commit time, by the scheduler's clock rather than a node's. */
  final long committedAtMs;

  private @Nullable List<DecodedRecord> records;

  CommittedBatch(RecordBatch batch, @Nullable TransactionSpan span, long committedAtMs) {
    this.batch = batch;
    this.baseOffset = batch.baseOffset();
    this.lastOffset = batch.lastOffset();
    this.span = span;
    this.committedAtMs = committedAtMs;
  }

  List<DecodedRecord> records() {
    if (records == null) {
      records = DecodedRecord.of(batch);
    }
    return records;
  }

  /** Whether these are the records that a producer sent, with their timestamps if it sets them. */
  boolean holds(List<DecodedRecord> sent) {
    boolean hasAppendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME;
    return records().size() == sent.size()
        && IntStream.range(0, sent.size())
            .allMatch(i ->
                sent.get(i).hasContentOf(records().get(i))
                    && (hasAppendTime || sent.get(i).timestamp() == records().get(i).timestamp()));
  }

  /** Whether {@code other} is this batch, perhaps with fewer records. */
  boolean isSourceOf(RecordBatch other) {
    return baseOffset == other.baseOffset()
        && lastOffset == other.lastOffset()
        && batch.partitionLeaderEpoch() == other.partitionLeaderEpoch()
        && (batch.producerId() == other.producerId() || Objects.equals(other.countOrNull(), 0));
  }

  static String describe(RecordBatch batch) {
    return "offsets %d to %d of leader epoch %d with CRC %d"
        .formatted(
            batch.baseOffset(), batch.lastOffset(), batch.partitionLeaderEpoch(), batch.checksum());
  }
}
