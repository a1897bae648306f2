package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The control batch that starts a leader epoch under quorum commit: Kafka's LEADER_CHANGE record,
 * which consumers skip.
 */
public final class EpochMarker {
  private static final int MAX_BYTES = 128;

  private EpochMarker() {}

  /**
   * A batch to append. It has no timestamp, so it affects neither retention nor lookups by time.
   */
  public static ByteBuffer of(int leaderId, int leaderEpoch) {
    return MemoryRecords.withLeaderChangeMessage(
            0,
            RecordBatch.NO_TIMESTAMP,
            leaderEpoch,
            ByteBuffer.allocate(MAX_BYTES),
            new LeaderChangeMessage().setLeaderId(leaderId))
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
