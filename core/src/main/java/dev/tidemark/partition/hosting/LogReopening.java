package dev.tidemark.partition.hosting;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.SlotState;
import dev.tidemark.partition.hosting.LogDirHealth.Attempt;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to reopen a failed log, during which its slot is {@link SlotState#REOPENING}. Every
 * log that does not serve in the end is closed before the slot moves on. Owned by the data shard.
 */
final class LogReopening {
  private static final Logger LOG = LoggerFactory.getLogger(LogReopening.class);

  private final FailedPartitions failed;
  private final ReplicaWithdrawals withdrawals;
  private final FailedPartitions.Port port;
  private final Attempt attempt;
  private final ReplicaSlot slot;
  private final LogId id;
  private final ReplicaSlot.Failure before;
  private final LogDirectory logDir;
  private final Runnable done;

  LogReopening(
      FailedPartitions failed,
      ReplicaWithdrawals withdrawals,
      FailedPartitions.Port port,
      Attempt attempt,
      ReplicaSlot slot,
      Runnable done) {
    this.failed = failed;
    this.withdrawals = withdrawals;
    this.port = port;
    this.attempt = attempt;
    this.slot = slot;
    this.id = slot.id();
    this.before = slot.failure();
    this.logDir = before.logDir();
    this.done = done;
  }

  /** {@code old} has the failed log, if that is still open. */
  void start(List<PartitionLog> old) {
    FailedPartitions.Opener opener = port.opener(id, logDir.reopenOptions(id));
    if (attempt.isAborted() || isOrphaned()) {
      failed.close(old, this::endClosed);
    } else if (opener == null) {
      failed.close(old, this::giveUp);
    } else {
      failed
          .work()
          .run(
              FailedPartitions.QUEUE,
              () -> open(old, opener),
              Reply.of(this::admit, this::onOpenFailed));
    }
  }

  /** Blocks. */
  private PartitionLog open(List<PartitionLog> old, FailedPartitions.Opener opener)
      throws IOException {
    for (PartitionLog log : old) {
      log.close(false);
    }
    logDir.journal().restore(id);
    for (PartitionLog log : old) {
      log.scrubbing().requireNotCondemned();
    }
    if (before.expectedEndOffset() > 0) {
      Directory partition = logDir.directory().directory(id.dirName());
      partition.create();
      ManifestFile.expectEnd(partition, before.expectedEndOffset());
      partition.syncName();
    }
    return opener.open();
  }

  private void onOpenFailed(Throwable failure) {
    report(failure);
    if (failure instanceof CorruptLogException && !isOrphaned()) {
      LOG.error("{} stays offline: {}", id, failure.getMessage());
      failed.withdrawOffline(slot);
      port.onDamaged(slot, CorruptLogException.isCondemned(failure));
      done.run();
    } else {
      endClosed();
    }
  }

  private void report(Throwable failure) {
    String reason = String.valueOf(failure.getMessage());
    LOG.debug("Failed to reopen {}: {}", id, reason);
    if (isOrphaned()) {
      return;
    }
    slot.setOfflineReason(reason);
    if (before.served()) {
      withdrawals.onReopenFailed(id);
    } else {
      withdrawals.onOffline(id);
    }
  }

  private void admit(PartitionLog log) {
    if (isCanceled()) {
      discard(log);
      return;
    }
    try {
      withdrawals.admit(log);
    } catch (IOException e) {
      finish(log, e);
      return;
    }
    if (log.manifest().isCommitted()) {
      renewEpoch(log);
      return;
    }
    // An expected end that stays on disk could withdraw the replica again after a crash. The log
    // serves even if this commit fails, so that retention can free a full disk.
    failed
        .work()
        .run(
            FailedPartitions.QUEUE,
            () -> {
              log.manifest().commit();
              return log;
            },
            Reply.whenDone(failure -> renewEpoch(log)));
  }

  /** A leader needs a new epoch, because its log may have lost unsynced records. */
  private void renewEpoch(PartitionLog log) {
    Reply<Integer> renewed =
        Reply.of(leaderEpoch -> lowerCheckpoint(log), failure -> finish(log, failure));
    if (isCanceled()) {
      discard(log);
    } else if (!before.served() || !port.isLed(id)) {
      lowerCheckpoint(log);
    } else if (withdrawals.mayBeIntact(id)) {
      port.renew(id, renewed);
    } else {
      withdrawals.renewAfterLoss(id, renewed);
    }
  }

  private void lowerCheckpoint(PartitionLog log) {
    port.checkpoint(logDir)
        .lowerToEndOf(log, before.formerEndOffset(), failure -> finish(log, failure));
  }

  private void finish(PartitionLog log, @Nullable Throwable failure) {
    if (failure != null) {
      report(failure);
      discard(log);
    } else if (isCanceled() || !port.isAssigned(id)) {
      discard(log);
    } else {
      port.serve(log);
      LOG.warn("{} accepts writes again, from offset {}", id, log.logEndOffset());
      done.run();
    }
  }

  private boolean isOrphaned() {
    return slot.state() == SlotState.ORPHANED;
  }

  private boolean isCanceled() {
    return failed.isStopped() || attempt.isAborted() || isOrphaned();
  }

  private void discard(PartitionLog log) {
    LogCloser.closeQuietly(log);
    endClosed();
  }

  private void endClosed() {
    failed.onClosed(slot);
    done.run();
  }

  private void giveUp() {
    if (isOrphaned()) {
      endClosed();
    } else {
      slot.transitionToUnavailable();
      done.run();
    }
  }
}
