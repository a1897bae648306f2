package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.FileSlice;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PreparedTruncation;
import dev.tidemark.log.RemovedTail;
import dev.tidemark.log.TailCopy;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what a log is about to lose, in the background, before it is cut: first the batches, then
 * the list, each durable before the next step. The shard that owns the log only finds the parts, a
 * mebibyte each, so that a tail of gigabytes holds up nobody else. Owned by that shard.
 */
final class TailRemoval {
  private static final Logger LOG = LoggerFactory.getLogger(TailRemoval.class);

  private final PartitionLog log;
  private final Background background;
  private final LostTails tails;
  private final TailCopy copy;
  private final PreparedTruncation truncation;
  private final int leaderEpoch;
  private final long atMs;
  private final End end;
  private boolean cancelled;

  /** What stands in the list, from the end on. */
  private @Nullable LostTail listed;

  /** Hears of the end, on the shard, unless it was cancelled. */
  @FunctionalInterface
  interface End {
    /** All is kept and listed; or not, and then the log must not be cut. */
    void onDone(@Nullable Throwable failure);
  }

  /** One that has not begun, of what is in the log from {@code offset} on. */
  TailRemoval(PartitionLog log, long offset, PartitionReplica role, End end) {
    ReplicaContext context = role.context();
    this.log = log;
    this.background = context.background();
    this.tails = new LostTails(log.id(), log.folder(), context.lostTailMaxBytes());
    this.leaderEpoch = role.leaderEpoch();
    this.copy = tails.copyFrom(log, offset, leaderEpoch, role.highWatermark());
    this.truncation = new PreparedTruncation(log, offset);
    this.atMs = context.clock().wallMs();
    this.end = end;
  }

  /** For the truncation, after a successful end. */
  PreparedTruncation truncation() {
    return truncation;
  }

  /** Begins, or goes on with the next part. */
  void proceed() {
    copy.whenNextPartIsCached(background, this::copyNextPart);
  }

  private void copyNextPart() {
    if (cancelled) {
      undo(null);
      return;
    }
    FileSlice part;
    try {
      part = copy.nextPart();
    } catch (IOException e) {
      fail(e);
      return;
    }
    if (part == null) {
      background.run(
          LostTails.QUEUE,
          () -> {
            truncation.run();
            return new Listed(tails.keep(copy, leaderEpoch, atMs));
          },
          this::onListed);
      return;
    }
    background.run(
        LostTails.QUEUE,
        () -> {
          copy.take(part);
          return copy;
        },
        (done, failure) -> {
          if (failure == null) {
            proceed();
          } else {
            fail(failure);
          }
        });
  }

  /** What was listed, if there was anything to list. */
  private record Listed(@Nullable LostTail tail) {}

  private void onListed(@Nullable Listed done, @Nullable Throwable failure) {
    LostTail tail = done == null ? null : done.tail();
    if (cancelled) {
      undo(tail);
    } else if (failure != null) {
      fail(failure);
    } else {
      listed = tail;
      if (tail != null) {
        tell(tail.removed());
      }
      end.onDone(null);
    }
  }

  private void tell(RemovedTail removed) {
    LOG.warn(
        "[Partition {}] Lost tail: epoch {} to {}, offsets {} to {}, {} records ({} once below the"
            + " high watermark), {} bytes, {} of them kept in {}",
        log.id(),
        removed.firstEpoch(),
        removed.lastEpoch(),
        removed.firstOffset(),
        removed.lastOffset(),
        removed.records(),
        removed.recordsBelowHighWatermark(),
        removed.bytes(),
        removed.keptBytes(),
        copy.fileName());
  }

  private void fail(Throwable failure) {
    undo(null);
    if (!cancelled) {
      log.scrubbing().condemnIfDamaged(failure);
      end.onDone(failure);
    }
  }

  /** The log is not cut after all: somebody else leads, or this replica does. */
  void cancel() {
    cancelled = true;
    if (listed != null) {
      undo(listed);
    }
  }

  private void undo(@Nullable LostTail added) {
    background.run(
        LostTails.QUEUE,
        () -> {
          copy.abandon();
          return added != null && LostTails.drop(log.folder(), added.name());
        },
        (done, failure) -> {
          if (failure != null) {
            LOG.debug("[Partition {}] A copy of a tail stays: {}", log.id(), failure.getMessage());
          }
        });
  }
}
