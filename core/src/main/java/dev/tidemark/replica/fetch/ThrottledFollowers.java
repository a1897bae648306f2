package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.ReplicaContext;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The followers that a fetcher omits from its requests while the quota is exceeded. A timer
 * releases them when the throttle time ends, or earlier to check whether the quota has changed.
 * Owned by the shard.
 */
final class ThrottledFollowers {
  private final FollowerThrottle throttle;
  private final ReplicaContext context;
  private final long recheckMs;
  private final Consumer<List<FollowerFetchState>> onReleased;
  private final Set<FollowerFetchState> throttled = new LinkedHashSet<>();
  private Timers.@Nullable Timer timer;

  /**
   * Creates an empty set.
   *
   * @param recheckMs the longest wait before the quota is checked again, at least 1
   * @param onReleased receives the released followers
   */
  ThrottledFollowers(
      FollowerThrottle throttle,
      ReplicaContext context,
      long recheckMs,
      Consumer<List<FollowerFetchState>> onReleased) {
    this.throttle = throttle;
    this.context = context;
    this.recheckMs = recheckMs;
    this.onReleased = onReleased;
  }

  /** Counts the bytes fetched for a follower. */
  void record(FollowerFetchState state, long bytes) {
    throttle.record(state.follower, context.clock().monotonicMs(), bytes);
  }

  /**
   * Starts throttling if the quota is newly exceeded. Returns true if so; the caller must then
   * check all followers.
   */
  boolean maybeStartThrottling() {
    if (timer != null) {
      return false;
    }
    long throttleTimeMs = throttle.throttleTimeMs(context.clock().monotonicMs());
    if (throttleTimeMs > 0) {
      timer = context.timers().schedule(Math.min(throttleTimeMs, recheckMs), this::releaseAll);
    }
    return throttleTimeMs > 0;
  }

  /** Returns true if the follower must wait, in which case it is released later. */
  boolean maybeThrottle(FollowerFetchState state) {
    boolean waits = timer != null && throttle.shouldThrottle(state.follower);
    if (waits) {
      throttled.add(state);
    } else {
      throttled.remove(state);
    }
    return waits;
  }

  void remove(FollowerFetchState state) {
    throttled.remove(state);
  }

  private void releaseAll() {
    timer = null;
    List<FollowerFetchState> released = new ArrayList<>(throttled);
    throttled.clear();
    onReleased.accept(released);
  }

  void stop() {
    throttled.clear();
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
