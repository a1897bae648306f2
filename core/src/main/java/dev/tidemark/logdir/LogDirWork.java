package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.Journal;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Scrubbing;
import dev.tidemark.replica.PartitionLeader;
import org.jspecify.annotations.Nullable;

/**
 * The background queues of one log directory. Each directory has its own, so that a hung disk
 * delays no other. Syncs, probes, rolls and scrubbing are watched for hangs. Owned by the data
 * shard.
 */
public final class LogDirWork implements Background {
  public static final String PROBES = "probe";

  /** The {@linkplain #shared shared} queue of checkpoints, broker epoch files and markers. */
  public static final String CHECKPOINTS = "checkpoint";

  /** The queue that creates and renames partition directories. */
  public static final String NAMES = "names";

  /**
   * The timeout for one watched task. Even syncing a whole segment to a slow, busy disk takes less
   * time, and Linux uses the same timeout to report a hung task.
   */
  public static final long IO_TIMEOUT_MS = 120_000;

  private final Background background;
  private final Background shared;
  private final String suffix;
  private final IoWatchdog syncs;
  private final IoWatchdog journalSyncs;
  private final IoWatchdog probes;
  private final IoWatchdog segments;
  private final ScrubQueue scrubbing;
  private final FlushQueue flushes;

  /**
   * Creates the queues.
   *
   * @param first data shard 0
   * @param onHang called on the shard when a watched task times out
   */
  public LogDirWork(Shard shard, Shard first, Directory dir, Runnable onHang) {
    this.shared = new SharedQueues(first, shard, dir);
    this.background = shard.background();
    this.suffix = " " + dir.path();
    this.syncs = new IoWatchdog(shard.clock(), shard.timers(), IO_TIMEOUT_MS, onHang);
    this.journalSyncs = new IoWatchdog(shard.clock(), shard.timers(), IO_TIMEOUT_MS, onHang);
    this.probes = new IoWatchdog(shard.clock(), shard.timers(), IO_TIMEOUT_MS, onHang);
    this.segments = new IoWatchdog(shard.clock(), shard.timers(), IO_TIMEOUT_MS, onHang);
    this.scrubbing = new ScrubQueue(shard, Scrubbing.QUEUE + suffix, onHang);
    this.flushes = new FlushQueue(shard, dir, this::submitFlush);
  }

  /**
   * Runs {@code action} on the shard after all tasks that are currently in the queue have
   * completed.
   */
  public void afterQueued(String queue, Runnable action) {
    run(queue, () -> queue, Reply.whenDone(none -> action.run()));
  }

  public boolean isFlushing() {
    return flushes.isHolding() || syncs.hasPending();
  }

  /** The queues for files that other shards write too. */
  public Background shared() {
    return shared;
  }

  @Override
  public <T> void run(String queue, Work<T> work, Reply<T> reply) {
    if (queue.equals(PartitionLeader.SYNCS)) {
      flushes.run(work, reply);
    } else if (queue.equals(PartitionLog.SEGMENTS)) {
      flushes.runRoll(work, reply, this::submitRoll);
    } else {
      submit(queue, work, reply);
    }
  }

  private <T> void submitFlush(Work<T> work, Reply<T> reply) {
    submit(PartitionLeader.SYNCS, work, reply);
  }

  private <T> void submitRoll(Work<T> work, Reply<T> reply) {
    submit(PartitionLog.SEGMENTS, work, reply);
  }

  private <T> void submit(String queue, Work<T> work, Reply<T> reply) {
    IoWatchdog watchdog = watchdogOf(queue);
    if (queue.equals(Scrubbing.QUEUE)) {
      scrubbing.run(work, reply);
    } else if (watchdog == null) {
      background.run(queue + suffix, work, reply);
    } else {
      watchdog.beforeQueueing();
      if (queue.equals(PROBES)) {
        shared.run(queue, work, watched(watchdog, reply));
      } else {
        background.run(queue + suffix, work, watched(watchdog, reply));
      }
      watchdog.onQueued();
    }
  }

  /** Renames and flushes of several segments report progress. A flush may wait for renames. */
  @Override
  public void onProgress() {
    segments.onProgress();
    syncs.onProgress();
  }

  private @Nullable IoWatchdog watchdogOf(String queue) {
    return switch (queue) {
      case PartitionLeader.SYNCS -> syncs;
      case Journal.QUEUE -> journalSyncs;
      case PartitionLog.SEGMENTS -> segments;
      case PROBES -> probes;
      default -> null;
    };
  }

  private static <T> Reply<T> watched(IoWatchdog watchdog, Reply<T> reply) {
    return reply.via(callback -> {
      watchdog.onCompleted();
      callback.run();
    });
  }
}
