package dev.tidemark.protocol.batch;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.ControlRecordUtils;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The control batch that starts a leader epoch under quorum commit: Kafka's LEADER_CHANGE record,
 * which consumers skip. With {@link PrivateField#PROMOTION}, it is the promotion marker that ends a
 * mirror's copied records.
 */
public final class EpochMarker {
  private static final int MAX_BYTES = 128;
  private static final int PROMOTION_BYTES = 84;

  private EpochMarker() {}

  /**
   * A batch to append. It has no timestamp, so it affects neither retention nor lookups by time.
   */
  public static ByteBuffer of(int leaderId, int leaderEpoch) {
    return of(new LeaderChangeMessage().setLeaderId(leaderId), leaderEpoch);
  }

  /** A promotion marker to append. */
  public static ByteBuffer ofPromotion(int leaderId, int leaderEpoch) {
    LeaderChangeMessage message = new LeaderChangeMessage().setLeaderId(leaderId);
    PrivateField.PROMOTION.putFlag(message);
    return of(message, leaderEpoch);
  }

  /** Whether the batch, whole in {@code buffer} and undamaged, is a promotion marker. */
  public static boolean isPromotion(BatchHeader batch, ByteBuffer buffer) {
    if (!mayBePromotion(batch)) {
      return false;
    }
    ByteBuffer bytes = buffer.slice(batch.position(), (int) batch.sizeInBytes());
    Record record = MemoryRecords.readableRecords(bytes).records().iterator().next();
    return ControlRecordType.parse(record.key()) == ControlRecordType.LEADER_CHANGE
        && PrivateField.PROMOTION.isIn(ControlRecordUtils.deserializeLeaderChangeMessage(record));
  }

  /** Whether the header alone leaves it open. All promotion markers have the same size. */
  public static boolean mayBePromotion(BatchHeader batch) {
    return is(batch) && batch.sizeInBytes() == PROMOTION_BYTES;
  }

  private static ByteBuffer of(LeaderChangeMessage message, int leaderEpoch) {
    return MemoryRecords.withLeaderChangeMessage(
            0, RecordBatch.NO_TIMESTAMP, leaderEpoch, ByteBuffer.allocate(MAX_BYTES), message)
        .buffer();
  }

  /**
   * True for an epoch marker. Transaction markers, the only other control batches of a topic, have
   * a producer id.
   */
  public static boolean is(BatchHeader batch) {
    return batch.isControl() && !batch.hasProducerId();
  }
}
