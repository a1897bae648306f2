package dev.tidemark.repair.compare;

import dev.tidemark.env.Clock;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerProof;
import dev.tidemark.replica.losttail.ElectionLoss;
import java.io.IOException;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Why a follower's log starts above its leader's. Before 0.3.0 each follower applied retention by
 * its own clock, and as a leader it would pass its log start offset to all replicas. See
 * docs/internals/decisions/0045-only-a-leader-deletes.md.
 */
enum HigherStart {
  /** It does not, an earlier leader has set that start, or the reason is unknown. */
  NONE,
  /** The follower was first to delete expired records, since its segments roll at other offsets. */
  EXPIRED,
  /** The follower alone lacks records that retention keeps, as far as the others have reported. */
  INCOMPLETE;

  private static final Logger LOG = LoggerFactory.getLogger(HigherStart.class);

  /** Records that expire this soon are not worth a copy. */
  private static final long MARGIN_MS = 600_000;

  static HigherStart of(int followerId, PartitionLeader leader, MetadataImage image, Clock clock) {
    PartitionLog log = leader.log();
    long startOffset = leader.followerStartOffset(followerId);
    if (startOffset <= log.logStartOffset()
        || ClusterFeatures.hasReplicaRounds(image) // that level needs 0.3.0 on all brokers
        || leader.isStopped()
        || leader.link().isMirror()
        || !log.config().delete()) {
      return NONE;
    }
    try {
      // Deleting needs a confirmed clock. Under a controller of 0.2.0 that takes too long for the
      // repair to wait.
      if (isExpiredBelow(log, startOffset, clock.expiryMs())) {
        return EXPIRED;
      }
      return isFromALeader(leader, followerId, startOffset)
              || isExpiredBelow(log, startOffset, clock.wallMs() + MARGIN_MS)
              || log.lookups().offsetForTimestamp(0, startOffset) == null
          ? NONE
          : INCOMPLETE;
    } catch (IOException e) {
      LOG.warn(
          "[Partition {}] Cannot read the records below offset {}, which broker {} lacks: {}",
          log.id(),
          startOffset,
          followerId,
          e.getMessage());
      return NONE;
    }
  }

  /** A DeleteRecords request may have reached only the previous leader, or missed only this one. */
  private static boolean isFromALeader(PartitionLeader leader, int followerId, long startOffset) {
    ElectionLoss election = leader.electionLoss();
    return (election != null && election.oldLeaderStartOffset() >= startOffset)
        || leader.followerProofs().stream()
            .map(FollowerProof::brokerId)
            .anyMatch(id -> id != followerId && leader.followerStartOffset(id) >= startOffset);
  }

  private static boolean isExpiredBelow(PartitionLog log, long offset, long nowMs)
      throws IOException {
    LogConfig config = log.config();
    if (config.retentionBytes() >= 0
        && log.lookups().bytesBetween(offset, log.logEndOffset()) >= config.retentionBytes()) {
      return true;
    }
    return config.retentionMs() >= 0
        && log.lookups().offsetForTimestamp(0, offset)
            != null // or else the records have no timestamps
        && log.lookups().offsetForTimestamp(Math.max(0, nowMs - config.retentionMs()), offset)
            == null;
  }
}
