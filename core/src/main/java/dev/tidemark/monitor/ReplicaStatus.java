package dev.tidemark.monitor;

import dev.tidemark.link.MirrorStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.tier.RemoteStatus;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One replica as its own broker sees it. All offsets but the log start offset are exclusive.
 *
 * @param logStartOffset where the local log starts; see {@link #clientStartOffset}
 * @param leaderId -1 while the partition has no leader
 * @param recentElections the partition's elections in the last ten minutes, counted up to 16
 * @param held whether a development cluster's controls have paused this replica's fetching
 * @param leader null on a follower
 * @param leaderless null while the partition has a leader
 * @param mirror null unless the replica leads a mirror
 * @param remote null unless the topic is tiered
 */
public record ReplicaStatus(
    String topic,
    int partition,
    int leaderId,
    int leaderEpoch,
    long logStartOffset,
    long lastStableOffset,
    long highWatermark,
    long logEndOffset,
    long sizeBytes,
    int recentElections,
    boolean held,
    @Nullable LeaderStatus leader,
    @Nullable LeaderlessLog leaderless,
    @Nullable MirrorStatus mirror,
    @Nullable RemoteStatus remote) {
  /** This many recent elections show an unstable leader. */
  public static final int FLAPPING_ELECTIONS = 4;

  /** A high watermark or follower that is behind for this long is a problem. */
  public static final long BEHIND_MS = 5_000;

  /** An upload that has been due for this long is a problem. */
  public static final long UPLOAD_OVERDUE_MS = 300_000;

  /** The log start offset that clients see, which includes the history in the bucket. */
  public long clientStartOffset() {
    return remote == null ? logStartOffset : remote.startOffset();
  }

  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /** See {@link SnapshotQuery#troubledOnly}. */
  boolean needsDiagnosis() {
    if (remote != null && (remote.problem() != null || remote.overdueMs() >= UPLOAD_OVERDUE_MS)) {
      return true; // also on a follower, which may be the only one that reads the history
    }
    return leader != null
        && (recentElections >= FLAPPING_ELECTIONS
            || lastStableOffset < highWatermark
            || (mirror != null
                && (mirror.problem() != null || mirror.behindMs() >= MirrorStatus.LAGGING_MS))
            || leader.stalledMs() >= BEHIND_MS
            || leader.followers().stream().anyMatch(one -> one.lagMs() >= BEHIND_MS));
  }
}
