package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shortage;
import dev.tidemark.log.FlushTask;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PreparedTruncation;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates a follower's log in an order that survives a crash at any point: keep the lost tail,
 * sync the log, lower the checkpoint, truncate, sync again. Owned by the follower's shard.
 *
 * <pre>
 * From                   To            When
 * IDLE                   KEEPING_TAIL  records must be removed
 * KEEPING_TAIL           SYNCING       the lost tail is kept
 * SYNCING                WRITING       the log is synced
 * IDLE                   WRITING       the log is emptied, and nothing is kept
 * KEEPING_TAIL           IDLE          the tail is listed, and the log is emptied next
 * KEEPING_TAIL, SYNCING  IDLE          the truncation is canceled, or the tail cannot be kept
 * WRITING                IDLE          the truncation is durable, has failed or is outdated
 * </pre>
 */
final class FollowerTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerTruncation.class);

  /** The backoff after a failure, such as a lost tail that does not fit on the disk. */
  private static final long RETRY_MS = 1_000;

  private static final long SPACE_WARNING_INTERVAL_MS = 300_000;

  private enum State {
    IDLE,
    KEEPING_TAIL,
    SYNCING,
    WRITING;

    boolean mayFollow(State previous) {
      return switch (this) {
        case IDLE -> true;
        case KEEPING_TAIL -> previous == IDLE;
        case SYNCING -> previous == KEEPING_TAIL;
        case WRITING -> previous == IDLE || previous == SYNCING;
      };
    }
  }

  private final PartitionFollower follower;
  private State state = State.IDLE;
  private @Nullable TailRemoval removal;

  /** The truncation offset, in the state SYNCING. */
  private long offsetAfterSync;

  private @Nullable Runnable deferred;

  /** The truncation offset whose lost tail did not fit on the disk, or -1. */
  private long offsetAwaitingSpace = -1;

  private long nextSpaceWarningMs = Long.MIN_VALUE;

  private interface LogChange {
    FlushTask start() throws IOException;
  }

  /**
   * A truncation that waits for the checkpoint.
   *
   * @param offset where the log is truncated or restarted
   * @param lowestEnd the lowest offset at which its files may end, as far as is known
   */
  private record Pending(int epoch, long offset, long lowestEnd, LogChange change) {}

  FollowerTruncation(PartitionFollower follower) {
    this.follower = follower;
  }

  private void transitionTo(State next) {
    if (!next.mayFollow(state)) {
      throw new IllegalStateException(
          "The truncation of %s cannot go from %s to %s"
              .formatted(follower.log().id(), state, next));
    }
    state = next;
  }

  /**
   * True from the wait for a roll or the lowered checkpoint until the truncation is durable or
   * canceled.
   */
  boolean isWriting() {
    return state == State.WRITING;
  }

  /**
   * Returns whether a truncation is being written, during which the log must not pass to another
   * role. If so, {@code action} runs when it ends, replacing any action deferred earlier.
   */
  boolean defers(@Nullable Runnable action) {
    deferred = isWriting() ? action : null;
    return isWriting();
  }

  /** Keeps the records from {@code offset} on as a lost tail, and then removes them. */
  void truncateTo(long offset) throws IOException {
    truncateTo(offset, offset, true);
  }

  /** Keeps the records from {@code offset} on as a lost tail, and then removes all records. */
  void emptyKeepingFrom(long offset) throws IOException {
    long startOffset = follower.log().logStartOffset();
    if (offset < follower.log().logEndOffset()) {
      truncateTo(offset, Math.min(offset, startOffset), true);
    } else {
      truncateFullyAndStartAt(startOffset);
    }
  }

  /**
   * Truncates a log that diverges from the leader's. If this removes committed records, the cleaner
   * may already have removed the older records that they superseded, so a compacted log is emptied
   * and copied again. The horizon covers this replica's cleaner. The high watermark stands in for
   * the cleaner of a log from which this one was copied.
   */
  void truncateDiverged(long offset) throws IOException {
    PartitionLog log = follower.log();
    boolean mayLackRecords =
        (offset < follower.highWatermark()
                && log.config().compact()
                && log.files().segmentCount() > 1)
            || offset < log.compaction().horizon();
    boolean keepsTail = !isUncommittedCopy(offset) && !isEmptyWithoutEpochs(log);
    if (mayLackRecords && log.logStartOffset() < offset && offset < log.logEndOffset()) {
      follower.afterSourceCheck(() -> truncateTo(offset, log.logStartOffset(), keepsTail));
    } else {
      truncateTo(offset, offset, keepsTail);
    }
  }

  /** Such a log loses nothing when its leader restarts it at a lower offset. */
  private static boolean isEmptyWithoutEpochs(PartitionLog log) {
    return log.epochs().latestEpoch() < 0 && log.logStartOffset() == log.logEndOffset();
  }

  /**
   * Copied records that no consumer has seen here are not lost: the source sends them again. A
   * mirror's leader may have restarted at the source's log start, above the other replicas' ends.
   */
  private boolean isUncommittedCopy(long offset) {
    PartitionLog log = follower.log();
    long first = Math.max(offset, log.logStartOffset());
    // After a restart, the high watermark is only the checkpoint's.
    return follower.link().isMirror()
        && first >= Math.max(follower.highWatermark(), log.restoredEndOffset())
        && (first >= log.logEndOffset()
            || log.epochs().epochForOffset(first) >= follower.link().firstEpoch());
  }

  private void truncateTo(long offset, long endOffset, boolean keepsTail) throws IOException {
    PartitionLog log = follower.log();
    Probe.FOLLOWER_TRUNCATES.reached();
    if (offset < follower.highWatermark() && keepsTail && offset != offsetAwaitingSpace) {
      Probe.FOLLOWER_TRUNCATES_BELOW_HIGH_WATERMARK.reached();
      follower.countTruncationBelowHighWatermark();
      LOG.error(
          "[Partition {}] Truncating to {} below the high watermark {}: the leader of epoch {} lacks"
              + " committed records, or this replica is being repaired. All of them are kept; see 'tidemark lost-tail list'",
          log.id(),
          offset,
          follower.highWatermark(),
          follower.leaderEpoch());
    }
    if (offset >= log.logEndOffset()) {
      log.truncation().truncateTo(offset); // removes only epochs, which no checkpoint records
      return;
    }
    follower.awaitTruncation();
    TailRemoval started =
        new TailRemoval(log, offset, follower, failure -> onTailKept(offset, endOffset, failure));
    transitionTo(State.KEEPING_TAIL);
    removal = started;
    started.start(keepsTail);
  }

  /**
   * Whether the leader may be unable to check this log for divergence, because it ends at the
   * leader's log start offset. A leader keeps only a few epochs below that offset (after
   * DeleteRecords), and none if its log started there. Such a log must be emptied, or its unchecked
   * records could reappear when a crash rolls back its log start offset.
   */
  boolean cannotBeCompared(long leaderStartOffset) {
    return follower.log().logEndOffset() == leaderStartOffset && follower.log().sizeInBytes() > 0;
  }

  /**
   * Whether this log must be emptied before it can accept the fetched records. After DeleteRecords,
   * the leader's log start offset may be inside a batch, and a log cannot append only part of a
   * batch. If this log ends at that offset it can be emptied, and an empty log accepts the whole
   * batch (KAFKA-6975).
   */
  boolean isAllBelow(long leaderStartOffset, ByteBuffer records) {
    long end = follower.log().logEndOffset();
    return end == leaderStartOffset
        && follower.log().logStartOffset() < end
        && records.remaining() >= Long.BYTES
        && records.getLong(records.position()) < end;
  }

  /** Empties the log without keeping anything. */
  void truncateFullyAndStartAt(long leaderStartOffset) {
    PartitionLog log = follower.log();
    LOG.info(
        "[Partition {}] The log ends at {} and the leader's log starts at {}; truncating fully and restarting there",
        log.id(),
        log.logEndOffset(),
        leaderStartOffset);
    // The log briefly has no segment at all, so the checkpoint must not claim any offset.
    afterLowering(
        leaderStartOffset,
        0,
        () -> log.truncation().truncateFullyAndStartAtAsync(leaderStartOffset));
  }

  /** Empties the log on a full disk. The records from {@code offset} on are listed as lost. */
  void listTailAndStartAt(long offset, long leaderStartOffset) {
    if (offset >= follower.log().logEndOffset()) {
      truncateFullyAndStartAt(leaderStartOffset);
      return;
    }
    follower.awaitTruncation();
    transitionTo(State.KEEPING_TAIL);
    TailRemoval started =
        new TailRemoval(
            follower.log(),
            Math.max(offset, follower.log().logStartOffset()),
            follower,
            false,
            failure -> {
              transitionTo(State.IDLE);
              removal = null;
              if (failure == null) {
                truncateFullyAndStartAt(leaderStartOffset);
              } else {
                retryLater(failure);
              }
            });
    removal = started;
    started.start(true);
  }

  /** Cancels a truncation that is not being written yet. */
  void cancel() {
    if (!isWriting()) {
      transitionTo(State.IDLE);
    }
    if (removal != null) {
      removal.cancel();
      removal = null;
    }
  }

  void onSynced() {
    if (state == State.SYNCING) {
      truncateOnceSynced(offsetAfterSync);
    }
  }

  private void onTailKept(long tailOffset, long offset, @Nullable Throwable failure) {
    offsetAwaitingSpace = failure != null && lacksSpace(failure) ? tailOffset : -1;
    if (failure != null) {
      transitionTo(State.IDLE);
      removal = null;
      retryLater(failure);
      return;
    }
    transitionTo(State.SYNCING);
    offsetAfterSync = offset;
    truncateOnceSynced(offset);
  }

  /** Syncs the log first, so that the remaining records are durable whenever the truncation is. */
  private void truncateOnceSynced(long offset) {
    if (follower.log().syncs().syncedEndOffset() < follower.log().logEndOffset()) {
      follower.startFlush();
      return;
    }

    afterLowering(
        offset,
        offset,
        () -> {
          PreparedTruncation prepared = removal == null ? null : removal.truncation();
          removal = null; // the tail stays listed even if the truncation fails half way
          return truncateLog(offset, prepared);
        });
  }

  private FlushTask truncateLog(long offset, @Nullable PreparedTruncation prepared)
      throws IOException {
    PartitionLog log = follower.log();
    long endBefore = log.logEndOffset();
    FlushTask sync = log.truncation().truncateToAsync(offset, prepared);
    if (log.logEndOffset() < endBefore) {
      follower
          .events()
          .onTruncated(log.id(), follower.leaderEpoch(), log.logEndOffset(), endBefore);
    }
    return sync;
  }

  /** Lowers the checkpoint, and then truncates unless the leader epoch has changed meanwhile. */
  private void afterLowering(long offset, long lowestEnd, LogChange change) {
    follower.awaitTruncation();
    transitionTo(State.WRITING);
    lowerUnlessRolling(new Pending(follower.leaderEpoch(), offset, lowestEnd, change));
  }

  private void lowerUnlessRolling(Pending pending) {
    if (follower.log().rolls().isRolling()) {
      follower.log().rolls().afterRoll(() -> lowerAfterRoll(pending));
    } else {
      lower(pending);
    }
  }

  private void lowerAfterRoll(Pending pending) {
    if (follower.isStopped()) {
      end();
      return;
    }
    follower.log().status().guard("truncation", () -> lower(pending));
  }

  private void lower(Pending pending) {
    follower
        .context()
        .checkpoints()
        .lower(
            follower.log(),
            pending.offset(),
            pending.lowestEnd(),
            failure -> {
              follower.onCheckpointLowered();
              if (follower.isStopped() || pending.epoch() != follower.leaderEpoch()) {
                end();
              } else if (failure != null) {
                fail(failure);
              } else if (follower.log().rolls().isRolling()) {
                // Retention has started a roll, during which the checkpoint may rise again.
                lowerUnlessRolling(pending);
              } else {
                write(pending);
              }
            });
  }

  private void write(Pending pending) {
    FlushTask sync;
    try {
      long end =
          pending.lowestEnd() == 0
              ? 0
              : follower.log().truncation().lowestEndDuringTruncation(pending.offset());
      if (end < pending.lowestEnd()) {
        // A restart would find the log shorter than its checkpoint.
        lowerUnlessRolling(new Pending(pending.epoch(), pending.offset(), end, pending.change()));
        return;
      }
      sync = pending.change().start();
    } catch (IOException e) {
      fail(e);
      return;
    }
    follower.onTruncated();
    Reply<Boolean> reply = Reply.of(sync::succeed, sync::fail, this::end);
    sync.submit(() -> follower.context().background().run(PartitionReplica.SYNCS, sync, reply));
  }

  private void fail(Throwable failure) {
    cancel();
    retryLater(failure);
    end();
  }

  private void end() {
    transitionTo(State.IDLE);
    Runnable waiting = deferred;
    deferred = null;
    if (waiting != null && !follower.isStopped()) {
      waiting.run();
    }
    if (!follower.isStopped()) {
      follower.onTruncationEnded();
    }
  }

  private static boolean lacksSpace(Throwable failure) {
    return Shortage.DISK_SPACE.matches(failure.getMessage());
  }

  private void logFailure(Throwable failure) {
    long nowMs = follower.context().clock().monotonicMs();
    if (!lacksSpace(failure)) {
      LOG.error(
          "[Partition {}] Failed to truncate the records that leader {} does not have: {}",
          follower.log().id(),
          follower.leaderId(),
          failure.getMessage());
    } else if (nowMs >= nextSpaceWarningMs) {
      nextSpaceWarningMs = nowMs + SPACE_WARNING_INTERVAL_MS;
      LOG.error(
          "[Partition {}] Waiting for disk space before truncating the records that leader {} does not have: {}. Free some space; the truncation then continues without a restart",
          follower.log().id(),
          follower.leaderId(),
          failure.getMessage());
    }
  }

  private void retryLater(Throwable failure) {
    logFailure(failure);
    int epoch = follower.leaderEpoch();
    follower
        .context()
        .timers()
        .schedule(
            RETRY_MS,
            () -> {
              if (epoch == follower.leaderEpoch()) {
                follower.onTruncationFailed(lacksSpace(failure));
              }
            });
    follower.awaitRetry();
  }
}
