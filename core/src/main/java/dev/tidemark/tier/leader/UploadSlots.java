package dev.tidemark.tier.leader;

import dev.tidemark.env.Shard;
import java.util.ArrayDeque;

/** Bounds the uploads that hold files open, and lets partitions take turns. Owned by the shard. */
final class UploadSlots {
  private static final int SLOTS = 3;

  private final Shard shard;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private int used;

  UploadSlots(Shard shard) {
    this.shard = shard;
  }

  /** Runs {@code upload} in a later event. It must call {@link #release}. */
  void acquire(Runnable upload) {
    if (used < SLOTS) {
      shard.execute(upload);
      used++;
    } else {
      waiting.add(upload);
    }
  }

  void release() {
    used--;
    Runnable next = waiting.poll();
    if (next != null) {
      acquire(next);
    }
  }

  void stop() {
    waiting.clear();
  }
}
