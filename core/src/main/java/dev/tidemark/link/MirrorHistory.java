package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.tier.MarkUpdates;
import dev.tidemark.tier.Tiers;
import java.io.IOException;

/**
 * Keeps a tiered mirror's mark in step with its log. Each change is committed before the log makes
 * it, and does nothing more for an untiered mirror.
 */
final class MirrorHistory {
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final Tiers tiers;

  MirrorHistory(PartitionLeader leader, Tiers tiers) {
    this.leader = leader;
    this.log = leader.log();
    this.tiers = tiers;
  }

  /** Whether some of the mirror's records are only in the bucket. */
  boolean exists() {
    return log.config().isTiered() && tiers.clientLog(leader).hasHistory();
  }

  /** Deletes what the source has deleted. */
  void deleteBelow(long offset) throws IOException, LogOffsetOutOfRangeException {
    if (!log.config().isTiered()) {
      if (offset > log.logStartOffset()) {
        leader.deleteRecordsBelow(offset);
      }
    } else if (offset > tiers.clientLog(leader).startOffset() && !isChanging()) {
      tiers.raiseStart(leader, offset, isCommitted -> {}); // the local log follows the mark
    }
  }

  /** Ends the history at or below {@code offset}, and then runs {@code truncate}. */
  void beforeTruncation(long offset, Runnable truncate) {
    commit(
        mark ->
            mark.endOffset() > offset
                ? mark.endingAt(offset, log.epochs().epochForOffset(offset - 1), mark.head())
                : mark,
        truncate);
  }

  /** Gives up the history, and then runs {@code restart}. */
  void beforeRestart(long offset, Runnable restart) {
    commit(mark -> mark.restartedAt(offset), restart);
  }

  /**
   * Commits even an unchanged mark, which fails any earlier commit that is still on its way. After
   * a failure, the source's next response leads here again.
   */
  private void commit(MarkUpdates.Change change, Runnable next) {
    if (!log.config().isTiered()) {
      next.run();
    } else if (!isChanging()) {
      tiers
          .updates()
          .change(
              leader,
              change,
              isCommitted -> {
                if (isCommitted) {
                  next.run();
                }
              });
    }
  }

  private boolean isChanging() {
    return tiers.updates().isChanging(log.id());
  }
}
