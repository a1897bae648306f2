package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.PreparedTruncation;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.RemovedTail;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a lost tail in the background before the log is truncated: first the batches, then the
 * list, each durable before the next step. The shard only locates the parts, 1 MiB each, so that a
 * tail of gigabytes does not block it. Owned by the log's shard.
 */
final class TailRemoval {
  private static final Logger LOG = LoggerFactory.getLogger(TailRemoval.class);

  private final PartitionLog log;
  private final Background background;
  private final LostTails tails;
  private final ReplicaRepairs repairs;
  private final TailCopy copy;
  private final PreparedTruncation truncation;
  private final int leaderEpoch;
  private final long atMs;
  private final Callback callback;
  private boolean cancelled;

  /** The tail that was added to the list, once the copy has completed. */
  private @Nullable LostTail listed;

  /** Receives the outcome on the shard, unless the removal was canceled. */
  @FunctionalInterface
  interface Callback {
    /** The tail is saved and listed. After a failure, the log must not be truncated. */
    void onDone(@Nullable Throwable failure);
  }

  /** Prepares to save the records from {@code offset} on; {@link #start} starts the copy. */
  TailRemoval(PartitionLog log, long offset, PartitionReplica role, Callback callback) {
    this(log, offset, role, true, callback);
  }

  /** Without {@code savesBatches}, the tail is only listed, which a full disk allows. */
  TailRemoval(
      PartitionLog log,
      long offset,
      PartitionReplica role,
      boolean savesBatches,
      Callback callback) {
    ReplicaContext context = role.context();
    this.log = log;
    this.repairs = context.repairs();
    this.background = context.background();
    this.tails = new LostTails(log.id(), log.dir(), context.lostTailMaxBytes());
    this.leaderEpoch = role.leaderEpoch();
    this.copy =
        savesBatches
            ? tails.copyFrom(log, offset, leaderEpoch, role.highWatermark())
            : new TailCopy(log, offset, leaderEpoch, role.highWatermark(), 0);
    this.truncation = new PreparedTruncation(log, offset);
    this.atMs = context.clock().wallMs();
    this.callback = callback;
  }

  /** The prepared truncation, valid after a successful completion. */
  PreparedTruncation truncation() {
    return truncation;
  }

  /** Without {@code keepsTail}, only prepares the truncation. */
  void start(boolean keepsTail) {
    if (keepsTail) {
      proceed();
    } else {
      finish(() -> new Listed(null));
    }
  }

  private void finish(Background.Work<Listed> listing) {
    background.run(
        LostTails.QUEUE,
        () -> {
          truncation.run();
          return listing.run();
        },
        Reply.of(this::onListed, this::onListingFailed));
  }

  private void proceed() {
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
      finish(() -> new Listed(tails.keep(copy, leaderEpoch, atMs)));
      return;
    }
    background.runOrRelease(
        LostTails.QUEUE,
        () -> {
          copy.copyPart(part);
          return copy;
        },
        part::release,
        Reply.of(done -> proceed(), this::fail));
  }

  /** The listed tail; null if there was nothing to list. */
  private record Listed(@Nullable LostTail tail) {}

  private void onListingFailed(Throwable failure) {
    if (cancelled) {
      undo(null);
    } else {
      fail(failure);
    }
  }

  private void onListed(Listed done) {
    LostTail tail = done.tail();
    if (cancelled) {
      undo(tail);
    } else {
      listed = tail;
      if (tail != null) {
        logLostTail(tail.removed());
      }
      callback.onDone(null);
    }
  }

  private void logLostTail(RemovedTail removed) {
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
      if (copy.awaitedFreeBytes() > 0) {
        repairs.onLostTailWaits(log.id(), copy.awaitedFreeBytes());
      }
      log.scrubbing().condemnIfDamaged(failure);
      callback.onDone(failure);
    }
  }

  /** Cancels the removal, because the leader has changed and the log is not truncated after all. */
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
          return added != null && LostTails.drop(log.dir(), added.name());
        },
        Reply.onFailure(failure ->
            LOG.debug(
                "[Partition {}] Failed to delete an unused copy of a lost tail: {}",
                log.id(),
                failure.getMessage())));
  }
}
