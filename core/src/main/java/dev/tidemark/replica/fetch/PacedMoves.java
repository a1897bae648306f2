package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.ReplicaContext;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives the replicas that move to this broker turns in a fetcher's requests, one at a time and at
 * the rate of the {@link MoveQuota}. Responses thus stay small, and do not hold up the in-sync
 * replicas that share the connection. Only the backlog counts against the quota, not what producers
 * add meanwhile, so a move ends however low the rate is. The replica with the fewest bytes left
 * goes first, so that a small one is not short of a copy for as long as a large one takes. Owned by
 * the shard.
 */
final class PacedMoves {
  /** How often the waiting replicas are reviewed, and the least that a turn may take. */
  private static final long REVIEW_MS = 1_000;

  private static final class Progress {
    final FollowerFetchState state;
    final long number;
    long highWatermark = Long.MAX_VALUE;
    boolean isMeasured;

    /** The lowest estimate so far, so that a replica keeps its place. 0 before the first. */
    long bytesLeft;

    /** Offsets that the leader has gained during the copy, and that are copied for free. */
    long credit;

    /** The offsets of the first backlog that have not counted against the quota yet. */
    double uncharged;

    Progress(FollowerFetchState state, long number) {
      this.state = state;
      this.number = number;
    }

    /**
     * Returns the share of a response that counts against the quota. What the leader gained while
     * the replica waited is spread over the rest of the copy, since it would otherwise be a burst.
     */
    double charge(long offsets, long lag) {
      if (!isMeasured) {
        uncharged = (double) Math.max(offsets, lag);
      }
      if (offsets <= 0) {
        return 1;
      }
      long free = Math.min(offsets, credit);
      double charged = (offsets - free) * Math.min(1, uncharged / Math.max(1, lag - credit));
      credit -= free;
      uncharged = Math.max(0, uncharged - charged);
      return charged / offsets;
    }
  }

  private final FollowerThrottle throttle;
  private final ReplicaContext context;
  private final Consumer<FollowerFetchState> reapply;
  private final Runnable send;
  private final Map<FollowerFetchState, Progress> moving = new LinkedHashMap<>();
  private final TreeSet<Progress> waiting =
      new TreeSet<>(
          Comparator.comparingLong((Progress one) -> one.bytesLeft)
              .thenComparingLong(one -> one.number));
  private @Nullable Progress current;
  private @Nullable Progress previous;
  private long added;
  private long turnStartMs;
  private long reviewedMs;
  private Timers.@Nullable Timer timer;

  /**
   * Creates an empty queue.
   *
   * @param reapply adds a follower to the session or removes it, as {@link #mustWait} says
   * @param send sends a request if it can, after calling {@link #beforeRequest}
   */
  PacedMoves(
      FollowerThrottle throttle,
      ReplicaContext context,
      Consumer<FollowerFetchState> reapply,
      Runnable send) {
    this.throttle = throttle;
    this.context = context;
    this.reapply = reapply;
    this.send = send;
  }

  void add(FollowerFetchState state) {
    if (throttle.isMovingHere(state.follower)) {
      moving.put(state, new Progress(state, added++));
    }
  }

  void remove(FollowerFetchState state) {
    withdraw(state);
    moving.remove(state);
  }

  /** The follower needs no turn for now. */
  void withdraw(FollowerFetchState state) {
    Progress progress = moving.isEmpty() ? null : moving.get(state);
    if (progress != null) {
      waiting.remove(progress);
    }
    if (current == progress) {
      current = null;
    }
  }

  /** Returns true if a follower that is ready to fetch must wait for its turn. */
  boolean mustWait(FollowerFetchState state) {
    Progress progress = moving.isEmpty() ? null : moving.get(state);
    if (progress == null) {
      return false;
    }
    // From the high watermark on, the leader may count on it before the metadata says so.
    if (state.follower.log().logEndOffset() >= progress.highWatermark
        || !throttle.isMovingHere(state.follower)) {
      remove(state);
    } else if (!throttle.moveQuota().isLimited()) {
      withdraw(state);
    } else if (progress != current) {
      waiting.add(progress);
      return true;
    }
    return false;
  }

  /** Call once the follower has handled its part of a response. */
  void onFetched(FollowerFetchState state, long fetchOffset, long highWatermark, int bytes) {
    Progress progress = moving.isEmpty() ? null : moving.get(state);
    if (progress == null || highWatermark < 0) {
      return;
    }
    if (progress == previous) {
      progress.credit += Math.max(0, highWatermark - progress.highWatermark);
    }
    progress.highWatermark = highWatermark;
    if (bytes > 0) {
      long offsets = state.follower.log().logEndOffset() - fetchOffset;
      long charged = (long) (bytes * progress.charge(offsets, highWatermark - fetchOffset));
      throttle.moveQuota().record(context.clock().monotonicMs(), charged);
      withdraw(state);
      long offsetsLeft = Math.max(0, highWatermark - fetchOffset - offsets);
      long bytesLeft = (long) ((double) bytes / Math.max(1, offsets) * offsetsLeft);
      progress.bytesLeft =
          progress.isMeasured ? Math.min(progress.bytesLeft, bytesLeft) : bytesLeft;
      progress.isMeasured = true;
      previous = progress;
    }
  }

  /** Starts the next turn if it is due. Returns how long the leader may hold the request. */
  long beforeRequest() {
    if (waiting.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long nowMs = context.clock().monotonicMs();
    if (nowMs - reviewedMs >= REVIEW_MS) {
      review(nowMs);
    }
    long waitMs = throttle.moveQuota().waitMs(nowMs);
    while (waitMs == 0 && current == null && !waiting.isEmpty()) {
      Progress next = waiting.first();
      waiting.remove(next);
      current = next;
      turnStartMs = nowMs;
      reapply.accept(next.state);
    }
    if (current != null || waiting.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (timer != null) {
      timer.cancel();
    }
    timer = context.timers().schedule(Math.min(waitMs, REVIEW_MS), send);
    return waitMs;
  }

  /** Ends a turn that brings no records, and frees the followers that no longer need one. */
  private void review(long nowMs) {
    reviewedMs = nowMs;
    if (current != null && nowMs - turnStartMs >= REVIEW_MS) {
      current.bytesLeft = Long.MAX_VALUE; // or it would take every turn
      current = null; // it stays in the session until it gets a response
    }
    List.copyOf(waiting).forEach(one -> reapply.accept(one.state));
  }
}
