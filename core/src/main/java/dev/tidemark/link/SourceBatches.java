package dev.tidemark.link;

import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.LegacyBatches;
import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/** Checks the batches of a source's Fetch response before a mirror acts on them. */
final class SourceBatches {
  private SourceBatches() {}

  /** A source that announces no arrival times applies retention by timestamps. */
  static ArrivalSource arrivalsIn(@Nullable PartitionData data) {
    ByteBuffer field = data == null ? null : PrivateField.ARRIVALS.bufferIn(data, 0);
    return field == null ? ArrivalSource.TIMESTAMPS : ArrivalSource.of(Arrival.readAll(field));
  }

  /** The first batch's header; null unless that batch is complete and has the current format. */
  static @Nullable BatchHeader first(@Nullable ByteBuffer records) {
    return records == null ? null : completeAt(records, records.position());
  }

  private static @Nullable BatchHeader completeAt(ByteBuffer records, int position) {
    if (records.limit() - position < BatchHeader.SIZE) {
      return null;
    }
    BatchHeader batch = new BatchHeader().wrap(records, position);
    return batch.magic() == BatchHeader.MAGIC_V2
            && batch.sizeInBytes() >= BatchHeader.SIZE
            && batch.sizeInBytes() <= records.limit() - position
            && !LegacyBatches.isAt(records, position)
        ? batch
        : null;
  }

  /**
   * Returns the complete batches at the start of {@code records}, or null if their epochs do not
   * ascend within the range, both ends inclusive. A source that truncates while it sends a response
   * can put a later leader's batches into it (KAFKA-18723).
   */
  static @Nullable ByteBuffer within(ByteBuffer records, int lowestEpoch, int highestEpoch) {
    int epoch = lowestEpoch;
    int end = records.position();
    for (BatchHeader batch = first(records); batch != null; batch = completeAt(records, end)) {
      if (batch.leaderEpoch() < epoch || batch.leaderEpoch() > highestEpoch) {
        return null;
      }
      epoch = batch.leaderEpoch();
      end += (int) batch.sizeInBytes();
    }
    return records.duplicate().limit(end);
  }

  /**
   * Whether the source's first batch at {@code local}'s last offset shows that the logs differ
   * there. Compaction on either side may remove a batch or rewrite it, but keeps its offsets.
   */
  static boolean contradicts(BatchHeader source, BatchHeader local) {
    if (source.baseOffset() > local.lastOffset()) {
      return false;
    }
    return source.baseOffset() != local.baseOffset()
        || source.lastOffset() != local.lastOffset()
        || source.leaderEpoch() != local.leaderEpoch()
        || (isOriginal(source) && isOriginal(local) && source.crc() != local.crc());
  }

  /** Like {@link #contradicts}, for a converted batch. Compaction also moves both of its ends. */
  static boolean convertedContradicts(BatchHeader source, BatchHeader local, boolean isCompacted) {
    if (source.baseOffset() != local.baseOffset() || source.lastOffset() != local.lastOffset()) {
      return !isCompacted && source.baseOffset() <= local.lastOffset();
    }
    return isOriginal(source) && isOriginal(local) && source.crc() != local.crc();
  }

  /** Whether the complete batches lack a record that should follow {@code endOffset}. */
  static boolean areCompacted(ByteBuffer records, long endOffset) {
    long next = endOffset;
    int end = records.position();
    for (BatchHeader batch = first(records); batch != null; batch = completeAt(records, end)) {
      if (batch.baseOffset() > next || !isOriginal(batch)) {
        return true;
      }
      next = batch.lastOffset() + 1;
      end += (int) batch.sizeInBytes();
    }
    return false;
  }

  private static boolean isOriginal(BatchHeader batch) {
    return batch.recordCount() == batch.lastOffsetDelta() + 1 && !batch.hasDeleteHorizon();
  }
}
