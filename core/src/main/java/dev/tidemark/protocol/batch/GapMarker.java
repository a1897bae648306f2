package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.ControlRecordUtils;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Moves a consumer over offsets without records when no record follows them. It is sent, but never
 * stored. Several clients fail at an empty batch, and some hand a control record to the
 * application. So this is a control batch whose one record is just below the fetch offset, where
 * every client drops it. See docs/internals/decisions/0073-consumers-get-no-empty-batches.md.
 */
public final class GapMarker {
  private static final int NO_LEADER = -1;

  private GapMarker() {}

  /** Takes up the offsets from the fetch offset to {@code endOffset}, or as many as a batch can. */
  public static ByteBuffer of(long fetchOffset, long endOffset, int leaderEpoch) {
    ByteBuffer batch = EpochMarker.of(NO_LEADER, leaderEpoch);
    BatchHeader header = new BatchHeader().wrap(batch, 0);
    header.setBaseOffset(Math.max(0, fetchOffset - 1));
    header.setLastOffset(Math.min(endOffset - 1, header.baseOffset() + Integer.MAX_VALUE));
    return batch;
  }

  public static boolean is(RecordBatch batch) {
    if (!batch.isControlBatch() || !batch.iterator().hasNext()) {
      return false;
    }
    Record record = batch.iterator().next();
    return ControlRecordType.parse(record.key()) == ControlRecordType.LEADER_CHANGE
        && ControlRecordUtils.deserializeLeaderChangeMessage(record).leaderId() == NO_LEADER;
  }
}
