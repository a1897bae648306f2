package dev.tidemark.server.net;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets one shard at a time receive a frame that is larger than its share of memory. Every shard can
 * thus accept the largest request, while the node needs memory for only one such request.
 * Thread-safe.
 */
final class OversizePermit {
  private final Set<FrameMemory> waiting = new LinkedHashSet<>();
  private @Nullable FrameMemory holder;

  /**
   * Tries to take the permit. If this returns false, {@code memory} is queued, and is woken once it
   * gets the permit.
   */
  synchronized boolean tryAcquire(FrameMemory memory) {
    if (holder == null) {
      holder = memory;
    } else if (holder != memory && waiting.add(memory)) {
      holder.onPermitWanted();
    }
    return holder == memory;
  }

  /** Does nothing unless {@code memory} is the holder. */
  synchronized void release(FrameMemory memory) {
    if (holder == memory) {
      holder = waiting.stream().findFirst().orElse(null);
      if (holder != null) {
        waiting.remove(holder);
        holder.onPermitGranted();
      }
    }
  }

  synchronized boolean isWantedFrom(FrameMemory memory) {
    return holder == memory && !waiting.isEmpty();
  }
}
