package dev.tidemark.monitor;

import dev.tidemark.link.MirrorStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One replica as its own broker sees it. All offsets but the log start offset are exclusive.
 *
 * @param leaderId -1 while the partition has no leader
 * @param recentElections the partition's elections in the last ten minutes, counted up to 16
 * @param held whether a development cluster's controls have paused this replica's fetching
 * @param leader null on a follower
 * @param leaderless null while the partition has a leader
 * @param mirror null unless the replica leads a mirror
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
    @Nullable MirrorStatus mirror) {
  /** This many recent elections show an unstable leader. */
  public static final int FLAPPING_ELECTIONS = 4;

  /** A high watermark or follower that is behind for this long is a problem. */
  public static final long BEHIND_MS = 5_000;

  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /** See {@link SnapshotQuery#troubledOnly}. */
  boolean needsDiagnosis() {
    return leader != null
        && (recentElections >= FLAPPING_ELECTIONS
            || lastStableOffset < highWatermark
            || (mirror != null
                && (mirror.problem() != null || mirror.behindMs() >= MirrorStatus.LAGGING_MS))
            || leader.stalledMs() >= BEHIND_MS
            || leader.followers().stream().anyMatch(one -> one.lagMs() >= BEHIND_MS));
  }
}
