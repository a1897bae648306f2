package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.ControlRecordUtils;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Moves a consumer over offsets without records when no record follows them. It is sent, but never
 * stored. Several clients fail at an empty batch, so this is a control batch. See
 * docs/internals/decisions/0073-consumers-get-no-empty-batches.md.
 */
public final class GapMarker {
  private static final int NO_LEADER = -1;

  private GapMarker() {}

  /** A marker at the gap's last offset, past which a client commits as after a transaction. */
  public static ByteBuffer atEnd(long endOffset, int leaderEpoch) {
    return of(endOffset - 1, endOffset, leaderEpoch);
  }

  /**
   * For a client that would hand the control record to the application. The record is just below
   * the fetch offset, where every client drops it, and the batch spans as much of the gap as it
   * can.
   */
  public static ByteBuffer hidden(long fetchOffset, long endOffset, int leaderEpoch) {
    return of(fetchOffset - 1, endOffset, leaderEpoch);
  }

  private static ByteBuffer of(long baseOffset, long endOffset, int leaderEpoch) {
    ByteBuffer batch = EpochMarker.of(NO_LEADER, leaderEpoch);
    BatchHeader header = new BatchHeader().wrap(batch, 0);
    header.setBaseOffset(baseOffset);
    header.setLastOffset(Math.min(endOffset - 1, baseOffset + Integer.MAX_VALUE));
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
