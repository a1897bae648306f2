package dev.tidemark.link;

import dev.tidemark.env.Probe;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReversedLog;
import java.io.IOException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shortens or empties a mirror whose leader has found that the source lacks some of its records. A
 * leader never truncates, so it resigns, truncates as a follower of nobody, and then requests a new
 * leader epoch, in which its followers diverge from it as usual. Whoever leads next compares the
 * logs again, so a crash or a failure at any step needs no other remedy.
 */
final class MirrorTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorTruncation.class);

  /** Each attempt takes a leader epoch. */
  private static final long RETRY_MS = 20_000;

  /** How a log ended when its truncation was started. */
  record Attempt(PartitionLog log, long endOffset, int latestEpoch, long atMs) {
    /** A move or a reopening, which replaces the log, interrupts a truncation without a failure. */
    boolean hasFailed(PartitionLog current) {
      return current.equals(log)
          && log.logEndOffset() == endOffset
          && log.epochs().latestEpoch() == latestEpoch;
    }
  }

  private MirrorTruncation() {}

  /** Whether a log that matches the source's below {@code offset} must be changed. */
  static boolean isNeeded(PartitionLeader leader, long offset) {
    PartitionLog log = leader.log();
    return offset < log.logEndOffset()
        || (ReversedLog.endsBeforePromotion(leader)
            && log.logStartOffset() < offset
            && hasCompactedBeyond(log, offset));
  }

  /**
   * Starts to remove the records from {@code offset} on, which are kept as a lost tail. Returns why
   * that cannot be done, or null.
   */
  static @Nullable MirrorProblem tryTruncate(
      HostedReplica replica, PartitionLeader leader, long offset, LinkContext context) {
    PartitionLog log = leader.log();
    TopicPartition partition = new TopicPartition(log.id().topic(), log.id().partition());
    long nowMs = context.shard().clock().monotonicMs();
    Attempt last = context.truncations().get(log.id());
    boolean lacksValues = hasCompactedBeyond(log, offset);
    // A reversal is an operator's decision. A source that has lost records may be the worse copy.
    if (lacksValues && !ReversedLog.endsBeforePromotion(leader)) {
      return MirrorProblem.diverged(
          "The source has lost %s from offset %d on, and the mirror has compacted away the values that those records replaced. Save them with 'tidemark consume' if you need them."
              .formatted(partition, offset));
    }
    if (last != null && last.hasFailed(log) && nowMs - last.atMs() < RETRY_MS) {
      return new MirrorProblem(
          MirrorProblem.Kind.CANNOT_TRUNCATE,
          "The source has lost %s from offset %d on, but broker %d could not keep those records as a lost tail. See its log, and free disk space if it has none."
              .formatted(partition, offset, leader.brokerId()));
    }
    Probe.MIRROR_TRUNCATES.reached();
    context
        .truncations()
        .put(log.id(), new Attempt(log, log.logEndOffset(), log.epochs().latestEpoch(), nowMs));
    truncate(replica, offset, lacksValues, context.epochs());
    return null;
  }

  private static boolean hasCompactedBeyond(PartitionLog log, long offset) {
    try {
      return offset < log.compaction().horizon();
    } catch (IOException e) {
      log.status().failureLog().warn("Reading the compaction horizon", e);
      return log.config().compact();
    }
  }

  private static void truncate(
      HostedReplica replica, long offset, boolean copiesAgain, EpochRequests epochs) {
    LOG.warn(
        "[Partition {}] The source no longer has the records from offset {} to {}; truncating",
        replica.log().id(),
        offset,
        replica.log().logEndOffset() - 1);
    PartitionFollower follower = replica.resignForTruncation();
    try {
      if (copiesAgain) {
        LOG.warn(
            "[Partition {}] Compaction has removed values that the truncated records replaced. Copying the log again from the start",
            replica.log().id());
        follower.emptyKeepingFrom(offset);
      } else {
        follower.discardFrom(offset);
      }
    } catch (IOException e) {
      LOG.error("[Partition {}] Failed to truncate: {}", replica.log().id(), e.getMessage());
    }
    leadAfterwards(follower, () -> epochs.requestAfterTruncation(follower));
  }

  /** Empties the log, which then starts at the source's log start offset. */
  static void restartAt(HostedReplica replica, long offset, EpochRequests epochs) {
    long endOffset = replica.log().logEndOffset();
    if (endOffset > 0 && offset > endOffset) {
      LOG.warn(
          "[Partition {}] The source has deleted the offsets {} to {} before they were copied",
          replica.log().id(),
          endOffset,
          offset - 1);
    }
    PartitionFollower follower = replica.resignForTruncation();
    follower.restartAt(offset);
    leadAfterwards(follower, () -> epochs.request(follower, 0));
  }

  private static void leadAfterwards(PartitionFollower follower, Runnable requestEpoch) {
    int resignedEpoch = follower.leaderEpoch();
    Runnable requestIfDone =
        () -> {
          if (!follower.isTruncating() && follower.leaderEpoch() == resignedEpoch) {
            requestEpoch.run();
          }
        };
    follower.setStepListener(requestIfDone);
    requestIfDone.run();
  }
}
