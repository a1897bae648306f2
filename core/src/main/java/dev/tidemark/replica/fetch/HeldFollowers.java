package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.ReplicaContext;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The followers that a fetcher omits from its requests while the quota is exceeded. A timer releases them when the throttle time ends, or earlier to check whether the quota has changed. Owned by the shard. */
final class HeldFollowers {
  private final FollowerThrottle throttle;
  private final ReplicaContext context;
  private final long lookAgainMs;
  private final Consumer<List<FetchedFollower>> whenFree;
  private final Set<FetchedFollower> held = new LinkedHashSet<>();
  private Timers.@Nullable Timer timer;

  /**
 * Creates an empty set.
 *
 * @param lookAgainMs the longest wait before the quota is checked again, at least 1
 * @param whenFree receives the released followers
 */
  HeldFollowers(
      FollowerThrottle throttle,
      ReplicaContext context,
      long lookAgainMs,
      Consumer<List<FetchedFollower>> whenFree) {
    this.throttle = throttle;
    this.context = context;
    this.lookAgainMs = lookAgainMs;
    this.whenFree = whenFree;
  }

  /** Counts the bytes fetched for a follower. */
  void record(FetchedFollower one, long bytes) {
    throttle.record(one.follower, context.clock().monotonicMs(), bytes);
  }

  /** Starts throttling if the quota is newly exceeded. Returns true if so; the caller must then check all followers. */
  boolean begins() {
    if (timer != null) {
      return false;
    }
    long freeInMs = throttle.freeInMs(context.clock().monotonicMs());
    if (freeInMs > 0) {
      timer = context.timers().schedule(Math.min(freeInMs, lookAgainMs), this::end);
    }
    return freeInMs > 0;
  }

  /** Returns true if the follower must wait, in which case it is released later. */
  boolean takes(FetchedFollower one) {
    boolean waits = timer != null && throttle.holds(one.follower);
    if (waits) {
      held.add(one);
    } else {
      held.remove(one);
    }
    return waits;
  }

  void remove(FetchedFollower one) {
    held.remove(one);
  }

  private void end() {
    timer = null;
    List<FetchedFollower> freed = new ArrayList<>(held);
    held.clear();
    whenFree.accept(freed);
  }

  void stop() {
    held.clear();
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
