package dev.tidemark.replica;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.Purge;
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

  /**
   * Handles a leader's notice that it has removed tombstones or abort markers that this log never
   * received. This log may therefore still hold the records that they delete or abort.
   */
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
        // Saves the log as a lost tail, since it may be the only correct copy.
        truncation.truncateTo(follower.log().logStartOffset());
      } else {
        follower.afterSourceCheck(() -> truncation.truncateFullyAndStartAt(leaderStartOffset));
      }
    }
    return follower.step();
  }

  /**
   * Gives up a mark that was adopted from another leader. The records that follow are not purged as
   * that leader's are, so the copy cannot continue there without missing their tombstones.
   */
  void limitPurgeMark() throws IOException {
    adoptPurgeMark(follower.marks().purgeMark().limitedTo(follower.log().logEndOffset()));
  }

  /**
   * Persists the leader's purge mark as this replica's own. This replica will lack the same
   * tombstones and markers, and needs the mark for its own followers if it becomes leader.
   */
  void adoptPurgeMark(PurgeMark mark) {
    follower.beginAdoptingMark();
    boolean unused = follower.marks().takeEmptied();
    Directory directory = follower.log().dir();
    Purge outdated = follower.log().sizeInBytes() == 0 ? follower.marks().lastPurge() : null;
    follower
        .context()
        .background()
        .run(
            PartitionReplica.SYNCS,
            () -> {
              if (outdated != null) {
                outdated.cancel();
              }
              mark.write(directory);
              return mark;
            },
            Reply.of(
                written -> {
                  follower.marks().setPurgeMark(written);
                  follower.context().timers().schedule(0, follower::endAdoptingMark);
                },
                failure -> {
                  LOG.error(
                      "[Partition {}] Cannot start copying, because writing the purge mark failed: {}",
                      follower.log().id(),
                      failure.toString());
                  follower.context().timers().schedule(ADOPT_RETRY_MS, follower::endAdoptingMark);
                  follower.awaitRetry();
                }));
  }
}
