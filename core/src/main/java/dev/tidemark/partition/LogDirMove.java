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
 * One partition on its way to another data folder. While it is copied the move may end at any time,
 * and the partition stays where it is. From the pause on it goes to its end, in one folder or the
 * other; a deletion of the topic waits for that. Owned by the data shard.
 *
 * <p>The metadata names the new folder before anything is there that the old one has not got. If
 * the move ends without that, the old folder is named again, and only then the copy goes: as long
 * as it lies there, no start takes the partition for a new one (see {@code
 * LogDirectorySet.locate}).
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

  /** What clients are told of the copy; null when there is none. */
  @Nullable FutureReplica future() {
    if (copy == null || hasLeft) {
      return null;
    }
    long lag = Math.max(0, replica.log().logEndOffset() - copiedTo);
    return new FutureReplica(id.topic(), id.partition(), to.directory().path(), copiedBytes, lag);
  }

  /** True from the pause on, until it is served again. */
  boolean isReplacing() {
    return replacing;
  }

  /** The partition stays where it is; without effect once it has paused. */
  void cancel() {
    if (!replacing) {
      end();
    }
  }

  /**
   * Has {@code delete} told at the end of the move which folders hold the partition; false when
   * that is as it was before the move, and may be done at once.
   */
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
    LOG.info("{} moves to {}", id, to.directory().path());
    LogSettings settings = port.settings(id.topic());
    long start = replica.log().logStartOffset();
    PartitionLog source = replica.log();
    inBackground(
        () -> {
          if (!source.hasDirectory()) {
            source.folder().create(); // or it might appear after the partition has left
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

  /** Before anything is written to the new folder alone, the metadata has to say so. */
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

  // --- ending early ---

  private boolean isOver() {
    if (!over && (all.isStopped() || replica.log().failure() != null || !all.isHosted(replica))) {
      end();
    }
    return over;
  }

  private void fail(@Nullable Throwable cause) {
    if (!over) {
      LOG.error(
          "{} does not move to {}, it goes on where it is: {}",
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

  /**
   * Has the metadata name the old folder again if it may name the new one; the copy goes then. That
   * is asked for here and now: a later move of the partition asks after it.
   */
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

  /**
   * A call that failed may have reached the disk of the metadata log, and be found there by the
   * next start. Only what is written after it settles that; a new leader epoch always is.
   */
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

  /** The copy goes, unless another one is made in its place. */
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
            LOG.debug("A copy stays until the next start: {}", failure.getMessage());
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
              LOG.debug("A copy was not closed in order: {}", failure.getMessage());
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
    all.takeOffline(id, "it moves to " + to.directory().path());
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
        "{} stays in its old folder too; it is tried again: {}",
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
      if (!all.isStopped()) { // else it stays offline, and the last checkpoint needs its entry
        to.forget(id);
      }
      LOG.info("{} has moved to {}", id, to.directory().path());
    } else {
      LogCloser.closeUnneeded(log);
      delete(to);
    }
  }

  /** Of two folders with the partition's name only {@code home} counts, also at the next start. */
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
    LOG.error("The move of {} failed at its end: {}", id, String.valueOf(cause));
    if (!home.equals(from) && !hasLeft) {
      all.leaveLater(id, from);
    }
    home.remember(knownIn(home));
    port.interrupted(home, id);
  }

  /** The old folder may still have it too, when its disk failed. */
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
