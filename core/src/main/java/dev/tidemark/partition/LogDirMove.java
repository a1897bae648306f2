package dev.tidemark.partition;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.log.CopySource;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpening;
import dev.tidemark.log.LogSettings;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.logdir.FutureLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.metadata.Reply;
import dev.tidemark.partition.LogDirMoveAccess.FutureReplica;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The move of one partition to another log directory. During the copy, the move can be aborted at any time, and the partition stays where it is. Once the partition has paused, the move runs to its end in one directory or the other, and a deletion of the topic waits for that. Owned by the data shard.
 *
 * <p>The metadata names the new directory before it holds any record that the old one lacks. If the move is aborted after that, the old directory is assigned again before the copy is deleted. While the copy exists, no startup mistakes the partition for a new one (see {@code LogDirectorySet.locate}).
 */
final class LogDirMove {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMove.class);
  private static final int STEP_BYTES = 1 << 20;
  private static final long RESTORE_AGAIN_MS = 10_000;

  private final Shard shard;
  private final LogDirMoves all;
  private final LogDirMoves.Port port;
  private final HostedReplica replica;
  private final LogId id;
  private final LogDirectory from;
  private final LogDirectory to;
  private @Nullable FutureLog copy;
  private long copiedBytes;
  private long copiedTo;
  private boolean over;
  private boolean assigned;
  private boolean unsure;
  private boolean replacing;
  private boolean hasLeft;
  private @Nullable Consumer<LogDirectory> deletion;

  LogDirMove(
      Shard shard,
      LogDirMoves all,
      LogDirMoves.Port port,
      HostedReplica replica,
      LogDirectory from,
      LogDirectory to) {
    this.shard = shard;
    this.all = all;
    this.port = port;
    this.replica = replica;
    this.id = replica.log().id();
    this.from = from;
    this.to = to;
  }

  LogId id() {
    return id;
  }

  LogDirectory to() {
    return to;
  }

  /** The future replica that clients see; null if there is no copy. */
  @Nullable FutureReplica future() {
    if (copy == null || hasLeft) {
      return null;
    }
    long lag = Math.max(0, replica.log().logEndOffset() - copiedTo);
    return new FutureReplica(id.topic(), id.partition(), to.directory().path(), copiedBytes, lag);
  }

  /** True once the partition has paused for the switch to the copy. */
  boolean isReplacing() {
    return replacing;
  }

  /** Aborts the move. Does nothing once the partition has paused. */
  void cancel() {
    if (!replacing) {
      end();
    }
  }

  /** Defers a deletion to the end of the move, when {@code delete} is called for each log directory that holds the partition. Returns false if the partition has not paused, so that it can be deleted immediately. */
  boolean deferDeletion(Consumer<LogDirectory> delete) {
    if (replacing) {
      deletion = delete;
    }
    return replacing;
  }

  private <T> void inBackground(Background.Work<T> work, Background.Completion<T> completion) {
    shard.background().run(LogDirMoves.QUEUE, work, completion);
  }

  // --- copying ---

  void begin() {
    LOG.info("Moving {} to {}", id, to.directory().path());
    LogSettings settings = port.settings(id.topic());
    long start = replica.log().logStartOffset();
    PartitionLog source = replica.log();
    inBackground(
        () -> {
          if (!source.hasDirectory()) {
            source.folder().create(); // or it might be created after the partition has moved away
          }
          return FutureLog.begin(
              id, to.directory(), settings, start, shard.inApplicationTime().clock());
        },
        (begun, failure) -> {
          copy = begun;
          if (over) {
            discard();
          } else if (begun == null) {
            fail(failure);
          } else {
            startOver(begun);
          }
        });
  }

  private void startOver(FutureLog into) {
    if (isOver()) {
      return;
    }
    CopySource attempt = new CopySource(replica.log());
    inBackground(
        () -> {
          into.startOver(attempt);
          return into;
        },
        (done, failure) -> {
          if (!attempt.isStartCurrent()) {
            startOver(into);
          } else if (failure != null) {
            fail(failure);
          } else {
            copyOn(into, attempt);
          }
        });
  }

  /** False if the move has ended, or starts over because the source has changed under the copy. */
  private boolean mayContinue(FutureLog into, CopySource attempt) {
    if (isOver()) {
      return false;
    }
    if (attempt.hasOutdated(into.endOffset())) {
      LOG.info("{} was truncated or cleaned during its move; the copy starts over", id);
      startOver(into);
      return false;
    }
    return true;
  }

  private void copyOn(FutureLog into, CopySource attempt) {
    long next = attempt.nextOffset(into.endOffset());
    if (mayContinue(into, attempt)) {
      Prefetch.before(
          replica.log(), next, STEP_BYTES, shard.background(), () -> copyNext(into, attempt));
    }
  }

  private void copyNext(FutureLog into, CopySource attempt) {
    if (!mayContinue(into, attempt)) {
      return;
    }
    CopySource.Step step;
    try {
      step = attempt.read(into.endOffset(), STEP_BYTES);
    } catch (IOException e) {
      fail(e);
      return;
    }
    inBackground(
        () -> {
          into.append(step);
          if (step.isLast()) {
            into.flush(); // so that little is left to sync while the partition pauses
          }
          return into;
        },
        (done, failure) -> onCopied(into, attempt, step.isLast(), failure));
  }

  private void onCopied(
      FutureLog into, CopySource attempt, boolean isLast, @Nullable Throwable failure) {
    if (!mayContinue(into, attempt)) {
      return; // a truncation may also be why the step has failed
    }
    copiedBytes = into.sizeInBytes();
    copiedTo = into.endOffset();
    if (failure != null) {
      fail(failure);
    } else if (isLast) {
      assign(into, attempt);
    } else {
      copyOn(into, attempt);
    }
  }

  /** The metadata must name the new directory before any record is written only there. */
  private void assign(FutureLog into, CopySource attempt) {
    assigned = true;
    port.calls()
        .assign(
            id,
            to.directoryId(),
            new Reply<>() {
              @Override
              public void succeed(Uuid directoryId) {
                if (mayContinue(into, attempt)) {
                  pause(into, attempt);
                }
              }

              @Override
              public void fail(Throwable cause) {
                unsure = true;
                LogDirMove.this.fail(cause);
              }
            });
  }

  // --- aborting ---

  private boolean isOver() {
    if (!over && (all.isStopped() || replica.log().failure() != null || !all.isHosted(replica))) {
      end();
    }
    return over;
  }

  private void fail(@Nullable Throwable cause) {
    if (!over) {
      LOG.error(
          "Failed to move {} to {}; it stays in its current log directory: {}",
          id,
          to.directory().path(),
          cause == null ? "" : cause.getMessage());
      end();
    }
  }

  private void end() {
    if (!over) {
      finish();
      restore();
    }
  }

  private void finish() {
    over = true;
    all.ended(this);
  }

  /** Assigns the old directory again if the metadata may name the new one, and then deletes the copy. The request is sent immediately, so that it precedes that of any later move of the partition. */
  private void restore() {
    if (!assigned) {
      discard();
    } else if (all.isStopped()) {
      close(copy);
    } else if (unsure) {
      restoreLater();
    } else {
      assignBack();
    }
  }

  private void assignBack() {
    port.calls()
        .assign(
            id,
            from.directoryId(),
            new Reply<>() {
              @Override
              public void succeed(Uuid directoryId) {
                discard();
              }

              @Override
              public void fail(Throwable cause) {
                restoreLater();
              }
            });
  }

  /** A failed assignment may still have reached the metadata log's disk, where the next startup would find it. Only a later record resolves that, and a new leader epoch always writes one. */
  private void restoreLater() {
    shard.timers().schedule(RESTORE_AGAIN_MS, this::restoreAgain);
  }

  private void restoreAgain() {
    if (all.isStopped()) {
      close(copy);
    } else if (all.isMoving(id)) {
      restoreLater();
    } else if (!from.holds(id) || !port.isAssigned(id)) {
      discard(); // another move has ended elsewhere
    } else {
      port.calls()
          .renew(
              id,
              new Reply<>() {
                @Override
                public void succeed(Integer leaderEpoch) {
                  if (all.isMoving(id)) {
                    restoreLater();
                  } else {
                    assignBack();
                  }
                }

                @Override
                public void fail(Throwable cause) {
                  restoreLater();
                }
              });
    }
  }

  /** Deletes the copy, unless a newer move to the same directory is replacing it. */
  private void discard() {
    FutureLog unneeded = copy;
    if (unneeded == null) {
      return;
    }
    if (all.isOnItsWay(id, to)) {
      close(unneeded);
      return;
    }
    inBackground(
        () -> {
          unneeded.abandon();
          return unneeded;
        },
        (done, failure) -> {
          if (failure != null) {
            LOG.debug("Failed to delete the copy of an aborted move; it stays until the next startup: {}", failure.getMessage());
          }
        });
  }

  private void close(@Nullable FutureLog unneeded) {
    if (unneeded != null) {
      inBackground(
          () -> {
            unneeded.close();
            return unneeded;
          },
          (done, failure) -> {
            if (failure != null) {
              LOG.debug("Failed to close the copy of an aborted move: {}", failure.getMessage());
            }
          });
    }
  }

  // --- replacing ---

  private void pause(FutureLog into, CopySource attempt) {
    replacing = true;
    PartitionLog source = replica.log();
    replica.stop();
    from.remember(knownIn(from));
    LogDirCheckpoint.Entry entry = knownIn(to);
    to.remember(entry);
    all.takeOffline(id, "it is moving to " + to.directory().path());
    // Only the checkpoint has the log start offset, so it is written before the copy is renamed.
    port.checkpoint(to)
        .add(
            entry,
            failure ->
                port.work(from)
                    .afterQueued(
                        PartitionReplica.SYNCS, () -> replace(into, source, attempt, failure)));
  }

  private LogDirCheckpoint.Entry knownIn(LogDirectory home) {
    LogDirCheckpoint.Entry entry = LogDirCheckpoint.Entry.of(replica, null);
    return home.equals(from) ? entry : entry.unverified();
  }

  private void replace(
      FutureLog into,
      PartitionLog source,
      CopySource attempt,
      @Nullable Throwable checkpointFailure) {
    inBackground(
        () -> {
          try {
            if (checkpointFailure != null) {
              throw new IOException(checkpointFailure.getMessage(), checkpointFailure);
            }
            into.complete(source, attempt);
          } finally {
            source.close(false);
          }
          into.takeName();
          return into;
        },
        (done, failure) -> {
          if (into.isNamed()) {
            from.removed(id);
            to.added(id);
          }
          if (failure == null) {
            leaveOldFolder(source);
          } else {
            interrupted(into.isNamed() ? to : from, failure);
          }
        });
  }

  private void leaveOldFolder(PartitionLog source) {
    hasLeft = true;
    inBackground(
        () -> LogDirectory.leave(from.directory(), id),
        (name, failure) -> {
          if (name == null) {
            stays(failure);
          } else {
            port.deleteLater(from, name);
          }
          open(source);
        });
  }

  private void stays(@Nullable Throwable failure) {
    LOG.warn(
        "Failed to remove {} from its old log directory; will retry: {}",
        id,
        failure == null ? "" : failure.getMessage());
    all.leaveLater(id, from);
  }

  private void open(PartitionLog source) {
    LogSettings settings = port.settings(id.topic());
    Directory target = to.directory().directory(id.folderName());
    LogOpening opening = new LogOpening(true, source.logEndOffset(), source.logStartOffset());
    inBackground(
        () -> PartitionLog.open(id, target, settings, opening, shard.inApplicationTime().clock()),
        (log, failure) -> {
          if (log == null) {
            interrupted(to, failure);
          } else {
            serve(log);
          }
        });
  }

  private void serve(PartitionLog log) {
    if (all.isStopped()) {
      finish();
      LogCloser.closeUnneeded(log);
      return;
    }
    if (!port.isLed(id)) {
      served(log);
      return;
    }
    port.calls()
        .renew(
            id,
            new Reply<>() {
              @Override
              public void succeed(Integer leaderEpoch) {
                served(log);
              }

              @Override
              public void fail(Throwable cause) {
                LogCloser.closeUnneeded(log);
                interrupted(to, cause);
              }
            });
  }

  private void served(PartitionLog log) {
    finish();
    if (deletion == null) {
      port.serve(log, replica.highWatermark());
      if (!all.isStopped()) { // otherwise it stays offline, and the last checkpoint needs its entry
        to.forget(id);
      }
      LOG.info("{} has moved to {}", id, to.directory().path());
    } else {
      LogCloser.closeUnneeded(log);
      delete(to);
    }
  }

  /** Handles a failure after the pause. If both log directories hold the partition, only {@code home} is valid, also at the next startup. */
  private void interrupted(LogDirectory home, @Nullable Throwable cause) {
    finish();
    if (home.equals(from)) {
      to.forget(id);
      restore();
    }
    if (deletion != null) {
      delete(home);
      return;
    }
    LOG.error("The move of {} failed in its final step: {}", id, String.valueOf(cause));
    if (!home.equals(from) && !hasLeft) {
      all.leaveLater(id, from);
    }
    home.remember(knownIn(home));
    port.interrupted(home, id);
  }

  /** The old log directory may still hold the partition too, if its disk failed. */
  private void delete(LogDirectory home) {
    Consumer<LogDirectory> delete = deletion;
    if (delete != null) {
      delete.accept(home);
      if (!home.equals(from) && !hasLeft) {
        delete.accept(from);
      }
    }
  }
}
