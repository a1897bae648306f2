package dev.tidemark.transaction;

import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.replica.HighWatermarkListener;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and appends to a partition of {@code __transaction_state}, and waits for commits, during
 * one period of leadership.
 */
final class StateLog implements HighWatermarkListener {
  private static final Logger LOG = LoggerFactory.getLogger(StateLog.class);

  /** Bytes loaded per event, so that the shard can run other events in between. */
  private static final int LOAD_STEP_BYTES = 256 << 10;

  private static final long LOAD_RETRY_BACKOFF_MS = 5_000;

  private record Waiter(long endOffsetExclusive, Runnable action) {}

  private final PartitionLeader leader;
  private final Shard shard;
  private final Runnable whenStopped;
  private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();
  private boolean notifying;

  StateLog(PartitionLeader leader, Shard shard, Runnable whenStopped) {
    this.leader = leader;
    this.shard = shard;
    this.whenStopped = whenStopped;
    leader.addListener(this);
  }

  PartitionLeader leader() {
    return leader;
  }

  boolean isStopped() {
    return leader.isStopped();
  }

  int coordinatorEpoch() {
    return leader.leaderEpoch();
  }

  /**
   * Replays the whole log, and runs {@code done} once all of it is committed. A coordinator that
   * acted earlier could send markers for a decision that is then lost in a failover.
   */
  void load(BiConsumer<String, @Nullable TransactionRecord> replay, Runnable done) {
    shard.execute(() -> loadFrom(0, replay, done));
  }

  private void loadFrom(
      long offset, BiConsumer<String, @Nullable TransactionRecord> replay, Runnable done) {
    if (!isStopped()) {
      long start = Math.max(offset, leader.log().logStartOffset());
      Prefetch.before(
          leader.log(),
          start,
          LOAD_STEP_BYTES,
          shard.background(),
          () -> replayFrom(offset, replay, done));
    }
  }

  private void replayFrom(
      long offset, BiConsumer<String, @Nullable TransactionRecord> replay, Runnable done) {
    if (isStopped()) {
      return;
    }
    PartitionLog log = leader.log();
    Failures.tryRun(
        () -> {
          long start = Math.max(offset, log.logStartOffset());
          LogRead read = log.read(start, LOAD_STEP_BYTES, true, log.logEndOffset());
          if (read.isEmpty()) {
            whenCommitted(done);
            return;
          }
          TransactionLogFormat.read(VerifiedReads.batches(log, read), replay);
          shard.execute(() -> loadFrom(read.nextOffset(), replay, done));
        },
        e -> {
          LOG.error(
              "Cannot load the transactions of {} from offset {}. Retrying; if this replica is damaged, run 'tidemark failover --partition {}'.",
              log.id(),
              offset,
              log.id().dirName(),
              e);
          shard.timers().schedule(LOAD_RETRY_BACKOFF_MS, () -> loadFrom(offset, replay, done));
        });
  }

  /**
   * Returns whether the next append should wait for a segment roll. If so, {@code action} runs
   * after the roll, unless the leadership has ended.
   */
  boolean awaitRoll(Runnable action) {
    return !isStopped() && leader.log().rolls().awaitRoll(() -> afterRoll(action));
  }

  private void afterRoll(Runnable action) {
    Failures.change(
        () -> {
          if (!isStopped()) {
            action.run();
          }
        },
        this::failUnexpectedly);
  }

  /** Appends the batch and returns {@code NONE}, or a retriable error if the append failed. */
  Errors append(ByteBuffer batch) {
    if (isStopped()) {
      return Errors.NOT_COORDINATOR;
    }
    try {
      leader.append(batch, AppendOrigin.COORDINATOR);
      return Errors.NONE;
    } catch (AppendRejectedException e) {
      return e.error() == Errors.NOT_ENOUGH_REPLICAS
          ? Errors.COORDINATOR_NOT_AVAILABLE
          : Errors.NOT_COORDINATOR;
    } catch (IOException e) {
      return Errors.NOT_COORDINATOR; // the log has failed, which ends this leadership
    }
  }

  /** Fails the log, so that the ids are loaded again in a new epoch. */
  void failUnexpectedly(RuntimeException cause) {
    leader.log().status().failUnexpectedly("a request to the transaction coordinator", cause);
  }

  /**
   * Runs {@code action} in a later event, once everything appended so far is committed. It never
   * runs if the leadership ends first. There is no timeout, since an appended record may always
   * commit later.
   */
  void whenCommitted(Runnable action) {
    waiters.add(new Waiter(leader.log().logEndOffset(), action));
    Failures.runOrUndo(
        () -> onHighWatermark(leader),
        waiters::removeLast); // or the action would run twice if the caller retries
  }

  @Override
  public boolean onHighWatermark(PartitionReplica changed) {
    if (isStopped()) {
      shard.execute(whenStopped);
    } else if (!notifying && isFirstCommitted()) {
      shard.execute(this::notifyWaiters);
      notifying = true;
    }
    return !isStopped();
  }

  private boolean isFirstCommitted() {
    return !waiters.isEmpty() && waiters.element().endOffsetExclusive() <= leader.highWatermark();
  }

  private void notifyWaiters() {
    notifying = false;
    for (int left = waiters.size(); left > 0 && !isStopped() && isFirstCommitted(); left--) {
      waiters.remove().action().run();
    }
  }
}
