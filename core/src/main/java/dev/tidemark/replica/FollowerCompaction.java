package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.log.manifest.ReplicaManifest;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the leader's compaction mark, and keeps a follower's manifest true for the batches that it
 * fetches. Stateless and created on demand, so that an idle partition takes no heap for it.
 */
record FollowerCompaction(PartitionFollower follower, FollowerTruncation truncation) {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerCompaction.class);
  private static final long ADOPT_RETRY_MS = 1_000;

  /**
   * Returns null if the response's records may be appended, and otherwise the follower's next step.
   *
   * @param mayHaveOtherPurges whether the records come from a leader that is not known to share
   *     this log's purge mark
   */
  @Nullable FollowerStep beforeAppend(
      FetchPosition requested, LeaderResponse response, boolean mayHaveOtherPurges)
      throws IOException {
    PartitionLog log = follower.log();
    ReplicaManifest before = log.manifest().current();
    CompactionNotice notice = response.compaction();
    if (notice != null
        && notice.isMarkLost()
        && requested.mark().equals(before.compaction().mark())) {
      if (log.sizeInBytes() > 0 && log.logEndOffset() < requested.mark().compactedBelow()) {
        LOG.warn(
            "[Partition {}] This copy was compacted in favor of records that broker {} lacks. Copying the log again from the start",
            log.id(),
            follower.leaderId());
        return copyAgain(response.logStartOffset());
      }
      log.compaction().dropMark();
    }
    CompactionState source = notice == null ? withoutNotice(response) : notice.leader();
    PurgeNotice purged = response.purged();
    PurgeMark next =
        purged == null
            ? unpurged(before.purged(), mayHaveOtherPurges)
            : continued(before.purged(), purged.mark(), source);
    if (next == null) {
      return onMissedPurge(Objects.requireNonNull(purged), response.logStartOffset());
    }
    boolean _ = follower.marks().takeEmptied();
    log.compaction().follow(source);
    if (!next.equals(before.purged())) {
      log.manifest().apply(new LogEdit.AdoptPurge(next));
    }
    return onEdited(before, log.manifest().current());
  }

  /** A leader of an earlier release may have compacted anything that is committed. */
  private CompactionState withoutNotice(LeaderResponse response) {
    return follower.log().config().compact() || response.purged() != null
        ? CompactionState.unmarked(response.highWatermark())
        : CompactionState.NONE;
  }

  /** This log's purge mark under a leader that has purged nothing above its end. */
  private PurgeMark unpurged(PurgeMark own, boolean mayHaveOtherPurges) {
    if (follower.marks().takeEmptied()) {
      return PurgeMark.NONE;
    }
    // The records that follow are not purged as the previous leader's are.
    long endOffset = follower.log().logEndOffset();
    return mayHaveOtherPurges && endOffset < own.endOffset() ? own.limitedTo(endOffset) : own;
  }

  /** This log's purge mark once it has the leader's batches; null if it needs what they lack. */
  private @Nullable PurgeMark continued(PurgeMark own, PurgeMark leader, CompactionState source)
      throws IOException {
    if (follower.log().sizeInBytes() == 0 || own.equals(leader)) {
      return leader;
    }
    PurgeMark mixed = leader.continuedBy(follower.brokerId());
    return own.equals(mixed) || follower.log().compaction().current().mayContinueAt(source)
        ? mixed
        : null;
  }

  /** A follower that keeps up fetches no compacted batch, and so never waits for its manifest. */
  private @Nullable FollowerStep onEdited(ReplicaManifest before, ReplicaManifest after) {
    if (before.equals(after)
        || (before.purged().equals(after.purged())
            && before.compaction().hasSameRemovals(after.compaction()))) {
      return null;
    }
    CompactionMark old = before.compaction().mark();
    CompactionMark mark = after.compaction().mark();
    if (!mark.equals(old)) {
      follower.log().compaction().wakeCleaner();
    }
    if (before.purged().equals(after.purged())
        && follower.log().logEndOffset() >= Math.max(old.compactedBelow(), mark.compactedBelow())) {
      return null;
    }
    follower.beginStateWrite();
    commit();
    return follower.step();
  }

  /**
   * Handles a leader's notice that it has removed tombstones or abort markers that this log never
   * received. This log may therefore still hold the records that they delete or abort.
   */
  private FollowerStep onMissedPurge(PurgeNotice purged, long leaderStartOffset)
      throws IOException {
    if (purged.isCounted()) {
      follower.context().repairs().withdraw(follower.log().id(), follower.leaderEpoch());
      return FollowerStep.BACK_OFF;
    }
    Probe.FOLLOWER_MISSED_PURGE.reached();
    LOG.warn(
        "[Partition {}] The log ends at {}, but broker {} has removed tombstones or transaction markers up to {}. Copying the log again from the start",
        follower.log().id(),
        follower.log().logEndOffset(),
        follower.leaderId(),
        purged.mark().endOffset());
    return copyAgain(leaderStartOffset);
  }

  private FollowerStep copyAgain(long leaderStartOffset) throws IOException {
    if (follower.marks().differs()) {
      // Saves the log as a lost tail, since it may be the only correct copy.
      truncation.truncateTo(follower.log().logStartOffset());
    } else {
      follower.afterSourceCheck(() -> truncation.truncateFullyAndStartAt(leaderStartOffset));
    }
    return follower.step();
  }

  private void commit() {
    if (follower.isStopped()) {
      return;
    }
    LogEditor manifest = follower.log().manifest();
    follower
        .context()
        .background()
        .run(
            PartitionReplica.SYNCS,
            () -> {
              manifest.commit();
              return manifest;
            },
            Reply.of(
                written -> follower.context().timers().schedule(0, follower::endStateWrite),
                failure -> {
                  LOG.error(
                      "[Partition {}] Cannot copy, because writing the manifest failed: {}",
                      follower.log().id(),
                      failure.toString());
                  follower.context().timers().schedule(ADOPT_RETRY_MS, this::commit);
                  follower.awaitRetry();
                }));
  }
}
