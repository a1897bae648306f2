package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import java.io.IOException;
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

  /** How a log ended when its truncation was started. */
  record Attempt(PartitionLog log, long endOffset, int latestEpoch, long atMs) {
    /** A move or a reopening, which replaces the log, interrupts a truncation without a failure. */
    boolean hasFailed(PartitionLog current) {
      return current.equals(log)
          && log.logEndOffset() == endOffset
          && log.latestEpoch() == latestEpoch;
    }
  }

  private MirrorTruncation() {}

  /** Removes the records from {@code offset} on, and keeps them as a lost tail. */
  static void truncate(HostedReplica replica, long offset, EpochRequests epochs) {
    LOG.warn(
        "[Partition {}] The source no longer has the records from offset {} to {}; truncating",
        replica.log().id(),
        offset,
        replica.log().logEndOffset() - 1);
    PartitionFollower follower = replica.resignForTruncation();
    try {
      follower.discardFrom(offset);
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
