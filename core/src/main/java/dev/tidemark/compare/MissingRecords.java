package dev.tidemark.compare;

import dev.tidemark.env.Clock;
import dev.tidemark.log.LogConfig;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.replica.FollowerProof;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a follower that has deleted records too early. Before 0.3.0 each follower applied
 * retention by its own clock, and as a leader it would pass its log start offset to all replicas.
 * See docs/decisions/0045-only-a-leader-deletes.md.
 */
final class MissingRecords {
  private static final Logger LOG = LoggerFactory.getLogger(MissingRecords.class);

  /** Records that expire this soon are not worth a copy. */
  private static final long MARGIN_MS = 600_000;

  private MissingRecords() {}

  /**
   * Whether this follower alone lacks records that retention keeps, and all other replicas are in
   * sync. One that has not fetched yet counts as complete.
   */
  static boolean areMissingOn(
      int followerId, PartitionLeader leader, MetadataImage image, Clock clock) {
    long startOffset = leader.followerStartOffset(followerId);
    return startOffset > leader.log().logStartOffset()
        // That level needs 0.3.0 on all brokers, so a higher start then comes from an earlier
        // leader.
        && !ClusterFeatures.hasReplicaRounds(image)
        && !leader.link().isMirror()
        && leader.followerProofs().stream()
            .map(FollowerProof::brokerId)
            .allMatch(id -> id == followerId || isInSyncBelow(leader, id, startOffset))
        && retainsBelow(leader.log(), startOffset, clock.expiryMs());
  }

  private static boolean isInSyncBelow(PartitionLeader leader, int followerId, long offset) {
    return leader.inSyncReplicas().contains(followerId)
        && leader.followerStartOffset(followerId) < offset;
  }

  /**
   * Segments roll at different offsets on each replica, so a follower may well be first to delete
   * expired records.
   */
  private static boolean retainsBelow(PartitionLog log, long offset, long nowMs) {
    LogConfig config = log.config();
    if (!config.delete() || config.retentionMs() < 0 || nowMs == 0) {
      return false; // no clock deletes from this topic, or the leader's own is in doubt
    }
    try {
      return (config.retentionBytes() < 0
              || log.bytesBetween(offset, log.logEndOffset()) < config.retentionBytes())
          && log.offsetForTimestamp(Math.max(0, nowMs - config.retentionMs() + MARGIN_MS), offset)
              != null;
    } catch (IOException e) {
      LOG.warn(
          "[Partition {}] Cannot read the records below offset {}, which a follower lacks: {}",
          log.id(),
          offset,
          e.getMessage());
      return false;
    }
  }
}
