package dev.tidemark.partition.request;

import dev.tidemark.freshness.ReadGates;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.util.function.Consumer;

/**
 * The source's leader epochs in which a caught-up mirror has no record: none was written, or all
 * were deleted before they were copied. Clients that come from the source may still hold one.
 */
final class EmptySourceEpochs {
  private EmptySourceEpochs() {}

  /** Whether {@code epoch} is one of them, as of the source's last response. */
  static boolean contains(PartitionReplica replica, int epoch) {
    return replica.isAheadOfMirror(epoch)
        && replica instanceof PartitionLeader leader
        && epoch <= leader.caughtUpEpoch();
  }

  /**
   * Reports whether the mirror has reached a new read point in time. The source may have written in
   * the epoch since its last response, and a consumer takes too low an end for a truncation.
   */
  static void confirm(PartitionLeader mirror, ReadGates gates, Consumer<Boolean> done) {
    gates.await(
        ReadGates.ROUND_TIMEOUT_MS,
        wait -> {
          boolean hasFailed = mirror.isStopped() || wait.isTimedOut();
          if (!hasFailed && !gates.of(mirror).admits(wait.arrival(), 0, false)) {
            wait.watch(gates.of(mirror));
            return false;
          }
          done.accept(!hasFailed);
          return true;
        },
        failure -> {
          throw failure;
        });
  }

  /** What the source responds for such an epoch. */
  static EpochEnd endOf(PartitionLeader mirror, int epoch) {
    PartitionLog log = mirror.log();
    boolean isOwnEntry =
        epoch == mirror.caughtUpEpoch() || log.logStartOffset() == log.logEndOffset();
    return new EpochEnd(isOwnEntry ? epoch : log.epochs().latestEpoch(), log.logEndOffset());
  }
}
