package dev.tidemark.tier.leader;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionFollower;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a new leader's log at the end of its history, if the log does not reach that end or has
 * other records there. That follows an unclean election, or a single replica's power loss. The
 * bucket's records were committed and may have been read, so they win.
 *
 * <p>A leader never truncates, so it resigns before it has served anything, and asks for a new
 * leader epoch afterwards. Every leader makes the same check, so a crash needs no other remedy.
 */
final class HistoryRestart {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryRestart.class);
  private static final long FIRST_POLL_MS = 10;
  private static final long MAX_POLL_MS = 2_000;

  private final PartitionFollower follower;
  private final PartitionLog log;
  private final int epoch;
  private final long keepFrom;
  private final long startOffset;
  private final LedPartitionCalls calls;
  private final Timers timers;
  private long pollMs = FIRST_POLL_MS;

  private HistoryRestart(
      HostedReplica replica, TierMark mark, LedPartitionCalls calls, Timers timers) {
    this.log = replica.log();
    this.keepFrom = firstDoubtful(replica, mark);
    this.startOffset = mark.endOffset();
    this.calls = calls;
    this.timers = timers;
    this.follower = replica.resignForTruncation();
    this.epoch = follower.leaderEpoch();
  }

  static void startIfNeeded(
      HostedReplica replica, TierMark mark, LedPartitionCalls calls, Timers timers) {
    PartitionLog log = replica.log();
    if (!continues(log, mark)) {
      Probe.TIER_LEADER_RESTARTS.reached();
      LOG.warn(
          "[Partition {}] The log ends at {} and does not continue the history in the bucket; restarting it at {}",
          log.id(),
          log.logEndOffset(),
          mark.endOffset());
      new HistoryRestart(replica, mark, calls, timers).proceed();
    }
  }

  private static boolean continues(PartitionLog log, TierMark mark) {
    if (log.logStartOffset() >= mark.endOffset()) {
      return true;
    }
    if (log.logEndOffset() < mark.endOffset() || mark.lastEpoch() < 0) {
      return log.logEndOffset() >= mark.endOffset();
    }
    EpochEnd end = log.epochs().trueEndOffsetForEpoch(mark.lastEpoch());
    return end.epoch() == mark.lastEpoch() && end.endOffsetExclusive() >= mark.endOffset();
  }

  /** From here on, the log's records are not known to be in the bucket. */
  private static long firstDoubtful(HostedReplica replica, TierMark mark) {
    PartitionLog log = replica.log();
    if (mark.isEmpty()) {
      return Long.MAX_VALUE; // they are all deleted
    }
    EpochEnd end = log.epochs().trueEndOffsetForEpoch(mark.lastEpoch());
    long offset = end.isUndefined() ? log.logEndOffset() : end.endOffsetExclusive();
    if (log.epochs().epochForOffset(offset - 1) != mark.lastEpoch()) {
      offset = Math.min(offset, replica.inheritedHighWatermark());
    }
    return Math.max(offset, log.logStartOffset());
  }

  private void proceed() {
    if (follower.isStopped() || follower.leaderEpoch() != epoch) {
      return;
    }
    if (log.logStartOffset() == startOffset && !follower.isTruncating()) {
      calls.renew(log.id(), Reply.onFailure(failure -> proceedLater()));
      return;
    }
    proceedLater();
    try {
      if (keepFrom < log.logEndOffset()) {
        follower.discardFrom(keepFrom);
      } else {
        follower.restartAt(startOffset);
      }
    } catch (IOException e) {
      log.status().failureLog().warn("Truncation", e);
    }
  }

  private void proceedLater() {
    timers.schedule(pollMs, this::proceed);
    pollMs = Math.min(MAX_POLL_MS, 2 * pollMs);
  }
}
