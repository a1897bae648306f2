package dev.tidemark.replica;

import dev.tidemark.log.epoch.EpochEnd;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a leader's Fetch response, as the follower receives it.
 *
 * @param highWatermark the leader's high watermark
 * @param logStartOffset the leader's log start offset
 * @param logEndOffset the leader's log end offset, -1 if not reported
 * @param diverging where the last fetched epoch ends in the leader's log, if the logs diverge
 *     there; may also be set with OFFSET_OUT_OF_RANGE
 * @param records the batches from position to limit, of which the last may be incomplete; null if
 *     there are none. Valid only during the call
 * @param epochVerified whether the leader could check the last fetched epoch although it ends at
 *     the leader's log start offset
 * @param finalEnd whether the leader has stopped appending in its epoch
 * @param range what the leader has announced about the records
 * @param purged null unless this log may have missed tombstones or markers
 * @param compaction null if the log was never compacted, or the leader is of an earlier release
 */
public record LeaderResponse(
    Errors error,
    long highWatermark,
    long logStartOffset,
    long logEndOffset,
    @Nullable EpochEnd diverging,
    @Nullable ByteBuffer records,
    boolean epochVerified,
    boolean finalEnd,
    AnnouncedRange range,
    @Nullable PurgeNotice purged,
    @Nullable CompactionNotice compaction) {

  /** A response without flags. */
  public LeaderResponse(
      Errors error,
      long highWatermark,
      long logStartOffset,
      long logEndOffset,
      @Nullable EpochEnd diverging,
      @Nullable ByteBuffer records) {
    this(
        error,
        highWatermark,
        logStartOffset,
        logEndOffset,
        diverging,
        records,
        false,
        false,
        AnnouncedRange.NONE,
        null,
        null);
  }

  public static LeaderResponse failed(Errors error) {
    return new LeaderResponse(error, -1, -1, -1, null, null);
  }

  /** A copy that stays valid after the frame with its records has been released. */
  LeaderResponse withCopyOf(ByteBuffer source) {
    ByteBuffer copy = ByteBuffer.allocate(source.remaining()).put(source.duplicate()).flip();
    return new LeaderResponse(
        error,
        highWatermark,
        logStartOffset,
        logEndOffset,
        diverging,
        copy,
        epochVerified,
        finalEnd,
        range,
        purged,
        compaction);
  }
}
