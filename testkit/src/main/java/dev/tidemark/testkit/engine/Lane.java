package dev.tidemark.testkit.engine;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.testkit.spi.LinkState;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection. Frames are delivered immediately, after a delay, or, if the lane
 * is closed, when it reopens.
 */
final class Lane {
  private static final long NS_PER_MS = 1_000_000;
  private static final long NS_PER_SECOND = 1_000_000_000;

  private final Shard shard;
  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private LinkState state = LinkState.SOUND;
  private boolean closed;
  private Timers.@Nullable Timer next;

  /** When all frames queued so far will have been sent at the throttled rate. */
  private long freeNs;

  /** A frame in flight, to be delivered or dropped. */
  private record Waiting(long dueNs, Runnable pass, Runnable drop) {}

  Lane(Shard shard) {
    this.shard = shard;
    this.freeNs = shard.clock().monotonicNs();
  }

  /**
   * Changes the state. This delivers all waiting frames, unless the link is cut or {@code held}.
   */
  void set(LinkState newState, boolean held) {
    boolean closes = newState.cut() || held;
    if (closes == closed && newState.equals(state)) {
      return;
    }
    state = newState;
    closed = closes;
    freeNs = shard.clock().monotonicNs();
    cancelTimer();
    while (!closed && !waiting.isEmpty()) {
      waiting.remove().pass.run();
    }
  }

  /**
   * Delivers the first waiting frame even if the lane is closed. Returns false if there is none.
   */
  boolean step() {
    Waiting first = waiting.poll();
    if (first != null) {
      first.pass.run();
    }
    return first != null;
  }

  void pass(int bytes, Runnable pass, Runnable drop) {
    freeNs =
        Math.max(freeNs, shard.clock().monotonicNs())
            + bytes * NS_PER_SECOND / state.bytesPerSecond();
    waiting.add(new Waiting(freeNs + state.delayMs() * NS_PER_MS, pass, drop));
    passDue();
  }

  private void passDue() {
    while (!closed && !waiting.isEmpty()) {
      cancelTimer();
      long remainingNs = waiting.element().dueNs - shard.clock().monotonicNs();
      if (remainingNs > 0) {
        next = shard.timers().schedule(remainingNs / NS_PER_MS + 1, this::passDue);
        return;
      }
      waiting.remove().pass.run();
    }
  }

  private void cancelTimer() {
    if (next != null) {
      next.cancel();
      next = null;
    }
  }

  /** Drops the frames in flight when the connection closes. */
  void drop() {
    cancelTimer();
    waiting.forEach(one -> one.drop.run());
    waiting.clear();
  }
}
