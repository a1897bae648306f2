package dev.tidemark.replica;

import dev.tidemark.log.EpochEnd;
import dev.tidemark.log.LogRead;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A leader's answer to a {@link FollowerFetch}; all offsets of one moment. Whoever gets it releases
 * the slice of {@code read}.
 *
 * @param highWatermark the leader's, -1 with an error, as the next two
 * @param logEndOffset the leader's log end offset
 * @param diverging where the follower's last fetched epoch ends at the leader, if before the offset
 *     that was asked for; then there are no records. Also with OFFSET_OUT_OF_RANGE: what was asked
 *     for lies below the log start, and the follower has records that were never here
 * @param read the records, null with an error or a divergence
 * @param range what the follower checks the records against
 * @param purged null unless the follower may have missed tombstones or markers
 */
public record FollowerAnswer(
    Errors error,
    long highWatermark,
    long logStartOffset,
    long logEndOffset,
    @Nullable EpochEnd diverging,
    @Nullable LogRead read,
    AnnouncedRange range,
    @Nullable PurgeNotice purged) {
  static FollowerAnswer refused(Errors error) {
    return refused(error, null);
  }

  static FollowerAnswer refused(Errors error, @Nullable EpochEnd diverging) {
    return new FollowerAnswer(error, -1, -1, -1, diverging, null, AnnouncedRange.NONE, null);
  }
}
