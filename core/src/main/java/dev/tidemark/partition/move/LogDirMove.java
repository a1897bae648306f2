package dev.tidemark.partition.move;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.CopySource;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.logdir.CopySpace;
import dev.tidemark.logdir.FutureLog;
import dev.tidemark.logdir.LogCloser;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.ReplicaSlot;
import dev.tidemark.partition.SlotState;
import dev.tidemark.partition.move.LogDirMoveAccess.FutureReplica;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The move of one partition to another log directory. During the copy, the move can be aborted at
 * any time, and the partition stays where it is. Once the partition has paused, the move runs to
 * its end in one directory or the other, and a deletion of the topic waits for that. Owned by the
 * data shard.
 *
 * <p>The metadata names the new directory before it holds any record that the old one lacks. If the
 * move is aborted after that, the old directory is assigned again before the copy is deleted. While
 * the copy exists, no startup mistakes the partition for a new one (see {@code
 * LogDirectorySet.locate}).
 *
 * <pre>
 * From      To                  When
 * COPYING   ASSIGNED            the copy has caught up, and the new directory is being assigned
 * ASSIGNED  ASSIGNED            the same, after the copy had to start over
 * ASSIGNED  ASSIGNMENT_UNKNOWN  the assignment failed, but may still take effect
 * ASSIGNED  PAUSED              the metadata names the new directory
 * PAUSED    LEFT                the copy has replaced the log
 * </pre>
 *
 * <p>A move can end in any state, which then determines what must be undone.
 */
final class LogDirMove {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMove.class);
  private static final int STEP_BYTES = 1 << 20;

  private enum State {
    COPYING,
    ASSIGNED,
    ASSIGNMENT_UNKNOWN,
    PAUSED,
    LEFT;

    boolean mayFollow(State previous) {
      return switch (this) {
        case COPYING -> false;
        case ASSIGNED -> previous == COPYING || previous == ASSIGNED;
        case ASSIGNMENT_UNKNOWN, PAUSED -> previous == ASSIGNED;
        case LEFT -> previous == PAUSED;
      };
    }
  }

  private final Shard shard;
  private final LogDirMoves moves;
  private final LogDirMoves.Port port;
  private final HostedReplica replica;
  private final LogId id;
  private final LogDirectory from;
  private final LogDirectory to;
  private final CopySpace.Claim space;
  private @Nullable FutureLog copy;
  private long copiedBytes;
  private long copiedTo;
  private boolean ended;
  private State state = State.COPYING;

  LogDirMove(
      Shard shard,
      LogDirMoves moves,
      LogDirMoves.Port port,
      HostedReplica replica,
      LogDirectory from,
      LogDirectory to) {
    this.shard = shard;
    this.moves = moves;
    this.port = port;
    this.replica = replica;
    this.id = replica.log().id();
    this.from = from;
    this.to = to;
    this.space = to.copySpace().newClaim();
  }

  private void transitionTo(State next) {
    if (!next.mayFollow(state)) {
      throw new IllegalStateException(
          "The move of %s cannot go from %s to %s".formatted(id, state, next));
    }
    state = next;
  }

  LogId id() {
    return id;
  }

  LogDirectory from() {
    return from;
  }

  LogDirectory to() {
    return to;
  }

  /** The future replica that clients see; null if there is no copy. */
  @Nullable FutureReplica future() {
    if (copy == null || state == State.LEFT) {
      return null;
    }
    long lag = Math.max(0, replica.log().logEndOffset() - copiedTo);
    return new FutureReplica(id.topic(), id.partition(), to.directory().path(), copiedBytes, lag);
  }

  /** Aborts the move. Does nothing once the partition has paused. */
  void cancel() {
    if (state == State.PAUSED || state == State.LEFT) {
      return;
    }
    // A request's handler stops the exception, and the copy would stay.
    Failures.change(this::end, e -> shard.execute(this::restore));
  }

  private <T> void inBackground(Background.Work<T> work, Reply<T> reply) {
    shard.background().run(LogDirMoves.QUEUE, work, reply);
  }

  // --- copying ---

  void start() {
    LOG.info("Moving {} to {}", id, to.directory().path());
    LogConfig config = port.logConfig(id.topic());
    long start = replica.log().logStartOffset();
    PartitionLog source = replica.log();
    inBackground(
        () -> {
          if (!source.files().hasDirectory()) {
            source.dir().create(); // or it might be created after the partition has moved away
          }
          return FutureLog.create(
              id, to.directory(), config, start, shard.inApplicationTime().clock());
        },
        Reply.of(
            created -> {
              copy = created;
              if (ended) {
                restore();
              } else {
                startOver(created);
              }
            },
            failure -> {
              if (ended) {
                restore();
              } else {
                fail(failure);
              }
            }));
  }

  private void startOver(FutureLog futureLog) {
    if (checkEnded()) {
      return;
    }
    space.setRemaining(replica.log().sizeInBytes());
    CopySource attempt = new CopySource(replica.log());
    inBackground(
        () -> {
          futureLog.startOver(attempt);
          return futureLog;
        },
        Reply.whenDone(failure -> {
          if (!attempt.isStartCurrent()) {
            startOver(futureLog);
          } else if (failure != null) {
            fail(failure);
          } else {
            continueCopy(futureLog, attempt);
          }
        }));
  }

  /**
   * Returns false if the move has ended, or if it has been restarted because a truncation or
   * cleanup of the source log made the copy outdated.
   */
  private boolean mayContinue(FutureLog futureLog, CopySource attempt) {
    if (checkEnded()) {
      return false;
    }
    if (attempt.isCopyOutdated(futureLog.endOffset())) {
      LOG.info("{} was truncated or cleaned during its move; the copy starts over", id);
      startOver(futureLog);
      return false;
    }
    return true;
  }

  private void continueCopy(FutureLog futureLog, CopySource attempt) {
    long next = attempt.nextOffset(futureLog.endOffset());
    if (mayContinue(futureLog, attempt)) {
      Prefetch.before(
          replica.log(), next, STEP_BYTES, shard.background(), () -> copyNext(futureLog, attempt));
    }
  }

  private void copyNext(FutureLog futureLog, CopySource attempt) {
    if (!mayContinue(futureLog, attempt)) {
      return;
    }
    CopySource.Step step;
    try {
      step = attempt.read(futureLog.endOffset(), STEP_BYTES);
    } catch (IOException e) {
      fail(e);
      return;
    }
    shard
        .background()
        .runOrRelease(
            LogDirMoves.QUEUE,
            () -> {
              futureLog.append(step);
              if (step.isLast()) {
                futureLog.flush(); // so that little is left to sync while the partition pauses
              }
              return futureLog;
            },
            step::release,
            Reply.whenDone(failure -> onCopied(futureLog, attempt, step.isLast(), failure)));
  }

  private void onCopied(
      FutureLog futureLog, CopySource attempt, boolean isLast, @Nullable Throwable failure) {
    if (!mayContinue(futureLog, attempt)) {
      return; // a truncation may also be why the step has failed
    }
    copiedBytes = futureLog.sizeInBytes();
    space.setRemaining(replica.log().sizeInBytes() - copiedBytes);
    copiedTo = futureLog.endOffset();
    if (failure != null) {
      fail(failure);
    } else if (isLast) {
      assign(futureLog, attempt);
    } else {
      continueCopy(futureLog, attempt);
    }
  }

  /**
   * Assigns the partition to the new directory in the metadata. That must happen before any record
   * is written only to that directory.
   */
  private void assign(FutureLog futureLog, CopySource attempt) {
    transitionTo(State.ASSIGNED);
    port.calls()
        .assign(
            id,
            to.directoryId(),
            Reply.of(
                directoryId -> {
                  if (mayContinue(futureLog, attempt)) {
                    pause(futureLog, attempt);
                  }
                },
                cause -> {
                  transitionTo(State.ASSIGNMENT_UNKNOWN);
                  fail(cause);
                }));
  }

  // --- aborting ---

  private boolean checkEnded() {
    if (!ended
        && (moves.isStopped() || replica.log().failure() != null || !moves.isHosted(replica))) {
      end();
    }
    return ended;
  }

  private void fail(@Nullable Throwable cause) {
    if (!ended) {
      LOG.error(
          "Failed to move {} to {}; it stays in its current log directory: {}",
          id,
          to.directory().path(),
          cause == null ? "" : cause.getMessage());
      end();
    }
  }

  private void end() {
    if (!ended) {
      finish();
      restore();
    }
  }

  private void finish() {
    ended = true;
    space.release();
    moves.onEnded(this);
  }

  /** Undoes what the move has done so far. */
  private void restore() {
    if (copy == null) {
      return;
    }
    AbortedMove aborted = new AbortedMove(shard, moves, port, this, copy);
    if (state == State.COPYING) {
      aborted.discard();
    } else if (moves.isStopped()) {
      aborted.close();
    } else if (state == State.ASSIGNMENT_UNKNOWN) {
      aborted.restoreLater();
    } else {
      aborted.assignBack();
    }
  }

  // --- replacing ---

  private void pause(FutureLog futureLog, CopySource attempt) {
    transitionTo(State.PAUSED);
    PartitionLog source = replica.log();
    replica.stop();
    from.remember(checkpointEntryFor(from));
    LogDirCheckpoint.Entry entry = checkpointEntryFor(to);
    to.remember(entry);
    ReplicaSlot slot = moves.slotOf(id);
    slot.setOfflineReason("it is moving to " + to.directory().path());
    slot.transitionToSwitching();
    port.wentOffline(id);
    // Only the checkpoint has the high watermark, so it is written before the copy is renamed.
    port.checkpoint(to)
        .add(
            entry,
            failure ->
                port.work(from)
                    .afterQueued(
                        PartitionReplica.SYNCS,
                        () -> replace(futureLog, source, attempt, failure)));
  }

  private LogDirCheckpoint.Entry checkpointEntryFor(LogDirectory home) {
    LogDirCheckpoint.Entry entry = LogDirCheckpoint.Entry.of(replica, null);
    return home.equals(from) ? entry : entry.unverified();
  }

  private void replace(
      FutureLog futureLog,
      PartitionLog source,
      CopySource attempt,
      @Nullable Throwable checkpointFailure) {
    inBackground(
        () -> {
          try {
            if (checkpointFailure != null) {
              throw new IOException(checkpointFailure.getMessage(), checkpointFailure);
            }
            futureLog.complete(source, attempt);
            restoreTopicId(source);
          } finally {
            source.close(false);
          }
          futureLog.promote();
          return futureLog;
        },
        Reply.whenDone(failure -> {
          if (futureLog.isPromoted()) {
            from.removed(id);
            to.added(id);
          }
          if (failure == null) {
            leaveOldLogDir(source);
          } else {
            interrupted(futureLog.isPromoted() ? to : from, failure);
          }
        }));
  }

  /**
   * Only a directory with this topic id is removed after the move. A failure is ignored, since a
   * move may be meant to leave a bad disk. Blocks.
   */
  private void restoreTopicId(PartitionLog source) {
    try {
      if (source.files().hasDirectory()) {
        PartitionFiles.restoreTopicId(id, source.dir());
      }
    } catch (IOException e) {
      LOG.warn("{} may remain after its move: {}", source.dir().path(), e.getMessage());
    }
  }

  private void leaveOldLogDir(PartitionLog source) {
    transitionTo(State.LEFT);
    inBackground(
        () -> LogDirectory.renameAfterMove(from.directory(), id),
        Reply.of(name -> port.deleteLater(from, name), this::retryLeave, () -> open(source)));
  }

  private void retryLeave(@Nullable Throwable failure) {
    LOG.warn(
        "Failed to remove {} from its old log directory; will retry: {}",
        id,
        failure == null ? "" : failure.getMessage());
    moves.leaveLater(id, from);
  }

  private void open(PartitionLog source) {
    LogConfig config = port.logConfig(id.topic());
    Directory target = to.directory().directory(id.dirName());
    LogOpenOptions opening =
        new LogOpenOptions(true, source.logEndOffset(), source.logStartOffset());
    inBackground(
        () -> PartitionLog.open(id, target, config, opening, shard.inApplicationTime().clock()),
        Reply.of(this::serve, failure -> interrupted(to, failure)));
  }

  private void serve(PartitionLog log) {
    if (moves.isStopped()) {
      finish();
      LogCloser.closeQuietly(log);
      return;
    }
    if (!port.isLed(id)) {
      completeMove(log);
      return;
    }
    port.calls()
        .renew(
            id,
            Reply.of(
                leaderEpoch -> completeMove(log),
                cause -> {
                  LogCloser.closeQuietly(log);
                  interrupted(to, cause);
                }));
  }

  private void completeMove(PartitionLog log) {
    finish();
    if (!isOrphaned()) {
      port.serve(log, replica.highWatermark());
      // If the broker is stopping, the partition stays offline and the final checkpoint still needs
      // this entry.
      if (!moves.isStopped()) {
        to.forget(id);
      }
      LOG.info("{} has moved to {}", id, to.directory().path());
    } else {
      LogCloser.closeQuietly(log);
      delete(to);
    }
  }

  /**
   * Handles a failure after the partition has paused. {@code home} is the log directory with the
   * valid log; if the other one holds the partition too, it is ignored, now and at the next
   * startup.
   */
  private void interrupted(LogDirectory home, @Nullable Throwable cause) {
    finish();
    if (home.equals(from)) {
      to.forget(id);
      restore();
    }
    if (isOrphaned()) {
      delete(home);
      return;
    }
    LOG.error("The move of {} failed in its final step: {}", id, String.valueOf(cause));
    if (!home.equals(from) && state != State.LEFT) {
      moves.leaveLater(id, from);
    }
    home.remember(checkpointEntryFor(home));
    port.interrupted(home, moves.slotOf(id));
  }

  private boolean isOrphaned() {
    return moves.slotOf(id).state() == SlotState.ORPHANED;
  }

  /**
   * Runs a deferred deletion. It covers the old log directory too, which may still hold the
   * partition if its disk failed.
   */
  private void delete(LogDirectory home) {
    boolean mayBeInBoth = !home.equals(from) && state != State.LEFT;
    port.delete(moves.slotOf(id), mayBeInBoth ? List.of(home, from) : List.of(home));
  }
}
