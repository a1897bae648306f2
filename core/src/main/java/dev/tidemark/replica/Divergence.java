package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.isr.FollowerFetch;
import org.jspecify.annotations.Nullable;

/**
 * Finds where two logs diverge, using only leader epochs (KIP-101, KIP-279, KIP-595). Two logs that
 * share an epoch are identical up to the lower of their end offsets for that epoch.
 */
final class Divergence {
  private Divergence() {}

  /**
   * On the leader: returns where the fetcher's last epoch ends in this log, if the logs diverge
   * below the fetch offset. Returns null if they do not, or if the fetcher has no epoch yet.
   *
   * @throws LogOffsetOutOfRangeException if the offset is outside this log and no epoch shows where
   *     the logs diverge
   */
  static @Nullable EpochEnd of(PartitionLeader leader, FollowerFetch fetch)
      throws LogOffsetOutOfRangeException {
    PartitionLog log = leader.log();
    long fetchOffset = fetch.fetchOffset();
    int lastFetchedEpoch = fetch.lastFetchedEpoch();
    if (fetchOffset < log.logStartOffset()) {
      throw outOfRange(log, fetchOffset); // even if the log diverges (KAFKA-12996)
    }
    if (lastFetchedEpoch >= 0 && endOf(leader, lastFetchedEpoch).isUndefined()) {
      throw outOfRange(log, fetchOffset);
    }
    if (lastFetchedEpoch < 0 && fetchOffset > log.logStartOffset() && mayRestart(leader, fetch)) {
      return new EpochEnd(Math.max(0, log.epochs().latestEpoch()), log.logStartOffset());
    }
    EpochEnd end = ofAnyOffset(leader, fetchOffset, lastFetchedEpoch);
    if (end == null && fetchOffset > log.logEndOffset()) {
      throw outOfRange(log, fetchOffset);
    }
    return end;
  }

  /**
   * A follower without epochs has an empty log, whose end may date from before a truncation. It
   * then starts again at this log's start, unless it may be elected and no source could refill it.
   */
  private static boolean mayRestart(PartitionLeader leader, FollowerFetch fetch) {
    return leader.link().isMirror() || !leader.mayBeElected(fetch.replicaId());
  }

  /**
   * Like {@link #of}, but the fetch offset may be outside this log. Also null if the epoch is
   * unknown.
   */
  static @Nullable EpochEnd ofAnyOffset(
      PartitionLeader leader, long fetchOffset, int lastFetchedEpoch) {
    EpochEnd end = endOf(leader, lastFetchedEpoch);
    boolean diverges = end.epoch() < lastFetchedEpoch || end.endOffsetExclusive() < fetchOffset;
    return diverges && !end.isUndefined() ? end : null;
  }

  /**
   * A mirror's log lacks its leader's own epoch, so a follower may have a later epoch than any in
   * it. Nothing shows that such records are on the source's current branch, so they are truncated.
   * A log without epochs is empty, and answers as one whose first epoch is yet to come.
   */
  static EpochEnd endOf(PartitionLeader leader, int epoch) {
    PartitionLog log = leader.log();
    if (!leader.link().isMirror() || epoch <= log.epochs().latestEpoch()) {
      return log.epochs().trueEndOffsetForEpoch(epoch);
    }
    return new EpochEnd(
        log.epochs().latestEpoch() < 0 ? epoch : log.epochs().latestEpoch(), log.logEndOffset());
  }

  private static LogOffsetOutOfRangeException outOfRange(PartitionLog log, long offset) {
    return new LogOffsetOutOfRangeException(
        log.id(), offset, log.logStartOffset(), log.logEndOffset());
  }

  /**
   * On the follower: returns the offset to truncate to, given the leader's diverging epoch. From
   * {@code leaderEpochEnd.endOffsetExclusive()} on, the leader has only later epochs. This log also
   * has different epochs beyond the end of its largest epoch that is not above the leader's. The
   * logs therefore differ above the lower of the two offsets.
   */
  static long truncationOffset(PartitionLog log, EpochEnd leaderEpochEnd) {
    long truncateTo = Math.min(leaderEpochEnd.endOffsetExclusive(), log.logEndOffset());
    EpochEnd own = log.epochs().trueEndOffsetForEpoch(leaderEpochEnd.epoch());
    return own.isUndefined() ? truncateTo : Math.min(truncateTo, own.endOffsetExclusive());
  }
}
