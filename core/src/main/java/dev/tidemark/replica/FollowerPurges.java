package dev.tidemark.replica;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.log.PurgeMark;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a follower's log consistent with a leader that has removed tombstones or transaction
 * markers. Stateless and created on demand, so that an idle partition takes no heap for it.
 */
record FollowerPurges(PartitionFollower follower, FollowerTruncation truncation) {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFollower.class);
  private static final long ADOPT_RETRY_MS = 1_000;

  /** This log may hold records whose tombstones or abort markers the leader has already removed. */
  FollowerStep onMissedPurge(PurgeNotice purged, long leaderStartOffset) throws IOException {
    if (follower.log().sizeInBytes() == 0) {
      adoptPurgeMark(purged.mark());
    } else if (purged.isCounted()) {
      follower.context().repairs().withdraw(follower.log().id(), follower.leaderEpoch());
      return FollowerStep.BACK_OFF;
    } else {
      Probe.FOLLOWER_MISSED_PURGE.reached();
      LOG.warn(
          "[Partition {}] The log ends at {}, but broker {} has removed tombstones or transaction markers up to {}. Copying the log again from the start",
          follower.log().id(),
          follower.log().logEndOffset(),
          follower.leaderId(),
          purged.mark().endOffset());
      if (follower.marks().differs()) {
        truncation.truncateTo(follower.log().logStartOffset()); // it may be the only correct copy
      } else {
        truncation.truncateFullyAndStartAt(leaderStartOffset);
      }
    }
    return follower.step();
  }

  /**
   * Persists the leader's purge mark. This replica lacks what the leader purged, which matters if
   * it becomes leader.
   */
  void adoptPurgeMark(PurgeMark mark) {
    follower.beginAdoptingMark();
    boolean unused = follower.marks().takeEmptied();
    Directory directory = follower.log().dir();
    follower
        .context()
        .background()
        .run(
            PartitionReplica.SYNCS,
            () -> {
              mark.write(directory);
              return mark;
            },
            (written, failure) -> {
              if (written != null) {
                follower.marks().setPurgeMark(written);
              } else {
                LOG.error(
                    "[Partition {}] Cannot start copying, because writing the purge mark failed: {}",
                    follower.log().id(),
                    String.valueOf(failure));
              }
              follower
                  .context()
                  .timers()
                  .schedule(written == null ? ADOPT_RETRY_MS : 0, follower::endAdoptingMark);
            });
  }
}
