package dev.tidemark.replica;

import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochEnd;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A leader's response to a {@code FollowerFetch}. All offsets are taken at the same moment. The
 * receiver must release the slice of {@code read}.
 *
 * @param highWatermark the leader's high watermark; with an error, this and the log start and end
 *     offsets are -1
 * @param logEndOffset the leader's log end offset
 * @param diverging where the follower's last fetched epoch ends in the leader's log, if that is
 *     below the fetch offset; the response then has no records. Also set with OFFSET_OUT_OF_RANGE
 *     if the fetch offset is below the log start offset and the follower has records that the
 *     leader never had
 * @param read the records; null with an error or a divergence
 * @param range what the follower checks the records against
 * @param purged null unless the follower may have missed tombstones or markers
 * @param compaction null if the log was never compacted, or the leader is of an earlier release
 */
public record ReplicaFetchResponse(
    Errors error,
    long highWatermark,
    long logStartOffset,
    long logEndOffset,
    @Nullable EpochEnd diverging,
    @Nullable LogRead read,
    AnnouncedRange range,
    @Nullable PurgeNotice purged,
    @Nullable CompactionNotice compaction) {
  static ReplicaFetchResponse rejected(Errors error) {
    return rejected(error, null);
  }

  static ReplicaFetchResponse rejected(Errors error, @Nullable EpochEnd diverging) {
    return new ReplicaFetchResponse(
        error, -1, -1, -1, diverging, null, AnnouncedRange.NONE, null, null);
  }
}
