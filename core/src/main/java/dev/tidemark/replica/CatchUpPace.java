package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a follower that copies a backlog from outrunning its disk. Each {@link WriteBack} would
 * otherwise be larger than the last, and every other sync of the log directory queues behind it.
 *
 * <p>A replica in the ISR or ELR never pauses. Any other copies at least twice as much as its
 * leader gains, so slow syncs cannot keep it from catching up.
 */
final class CatchUpPace {
  /** Enough to keep the disk busy while the next part is fetched. */
  private static final int MAX_UNSYNCED_STEPS = 4;

  /** The leader keeps hearing from a follower whose flush is late. */
  private static final long MAX_PAUSE_MS = 5_000;

  private final PartitionFollower follower;
  private final Runnable onResumed;
  private long leaderHighWatermark = Long.MAX_VALUE;
  private long unsyncedBytes;

  /** The offsets copied since the last sync, less twice those that the leader has gained. */
  private long spareOffsets;

  private Timers.@Nullable Timer pause;

  CatchUpPace(PartitionFollower follower, Runnable onResumed) {
    this.follower = follower;
    this.onResumed = onResumed;
  }

  boolean isPaused() {
    return pause != null;
  }

  /** Counts an append that has left the log below the leader's {@code highWatermark}. */
  void onCopied(long offsets, int bytes, long highWatermark) {
    spareOffsets += offsets - 2 * Math.max(0, highWatermark - leaderHighWatermark);
    leaderHighWatermark = highWatermark;
    unsyncedBytes += bytes;
    ReplicaContext context = follower.context();
    if (pause == null
        && spareOffsets >= 0
        && context.writeBack().isStep(unsyncedBytes / MAX_UNSYNCED_STEPS)
        && !context.repairs().isElectable(follower.log().id())) {
      Probe.CATCH_UP_AWAITS_DISK.reached();
      pause = context.timers().schedule(MAX_PAUSE_MS, this::resume);
      context.timers().schedule(0, () -> context.writeBack().add(follower));
    }
  }

  void onSynced() {
    unsyncedBytes = 0;
    spareOffsets = Math.min(0, spareOffsets);
    resume();
  }

  private void resume() {
    if (pause != null) {
      pause.cancel();
      pause = null;
      onResumed.run();
    }
  }
}
