package dev.tidemark.replica;

import dev.tidemark.log.EpochEnd;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * What a leader answered to a follower's fetch of one partition.
 *
 * @param highWatermark the leader's
 * @param logStartOffset the leader's
 * @param logEndOffset the leader's, -1 when it did not tell
 * @param diverging where the last fetched epoch ends at the leader, if the logs part there; also
 *     with OFFSET_OUT_OF_RANGE
 * @param records whole batches from position to limit; a last one may be cut off. Null for none.
 *     Read within the call only
 * @param epochVerified the leader could check the last fetched epoch although it ends at its log
 *     start
 * @param finalEnd the leader appends nothing more in its epoch
 * @param range what the leader has announced about the records
 * @param purged null unless this log may have missed tombstones or markers
 */
public record LeaderAnswer(
    Errors error,
    long highWatermark,
    long logStartOffset,
    long logEndOffset,
    @Nullable EpochEnd diverging,
    @Nullable ByteBuffer records,
    boolean epochVerified,
    boolean finalEnd,
    AnnouncedRange range,
    @Nullable PurgeNotice purged) {

  /** A response without flags. */
  public LeaderAnswer(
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
        null);
  }

  public static LeaderAnswer failed(Errors error) {
    return new LeaderAnswer(error, -1, -1, -1, null, null);
  }
}
