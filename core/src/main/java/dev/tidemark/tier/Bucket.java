package dev.tidemark.tier;

import dev.tidemark.env.Background;
import dev.tidemark.env.ObjectStores;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.RemoteKeys;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One data shard's requests to the bucket, and what they say about its health. */
public final class Bucket {
  private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);

  /** An upload of 64 MiB takes this long at about half a megabyte a second. */
  private static final long HUNG_MS = 120_000;

  /** A failure that no later request has repeated or refuted is forgotten. */
  private static final long FORGET_MS = 600_000;

  private static final long WARNING_INTERVAL_MS = 60_000;

  /** A kind of request, with its own queues, so that one kind cannot hold up another. */
  public enum Lane {
    READ(8),
    INDEX(4),
    SEARCH(6),
    UPLOAD(3),
    DELETE(1),
    OWNER(1);

    private final int queues;

    Lane(int queues) {
      this.queues = queues;
    }
  }

  /** Runs off the shard. */
  public interface Task<T> {
    T run(ClusterStore store) throws IOException;
  }

  private record Failure(String message, long sinceMs, long lastMs) {}

  private static final class LaneState {
    final int[] running;
    long progressMs;
    @Nullable Failure failure;

    LaneState(Lane lane) {
      running = new int[lane.queues];
    }

    boolean isBusy() {
      return Arrays.stream(running).anyMatch(count -> count > 0);
    }
  }

  private final Shard shard;
  private final ObjectStores stores;
  private final String clusterId;
  private final Supplier<ObjectStores.@Nullable Location> location;
  private final Map<Lane, LaneState> lanes = new EnumMap<>(Lane.class);
  private final BadObjects badObjects;
  private long nextWarningMs = Long.MIN_VALUE;
  private long lookedUpMs = Long.MIN_VALUE;
  private boolean isStopped;

  Bucket(
      Shard shard,
      ObjectStores stores,
      String clusterId,
      Supplier<ObjectStores.@Nullable Location> location,
      BadObjects badObjects) {
    this.shard = shard;
    this.stores = stores;
    this.clusterId = clusterId;
    this.location = location;
    this.badObjects = badObjects;
  }

  /** Null if no bucket is named. */
  public ObjectStores.@Nullable Location location() {
    return location.get();
  }

  /** Runs a task. The reply comes in a later event. */
  public <T> void run(Lane lane, Task<T> task, Reply<T> reply) {
    ObjectStores.Location where = location();
    LaneState state = lanes.computeIfAbsent(lane, LaneState::new);
    int queue = leastBusy(state.running);
    shard
        .background()
        .run(
            Background.REMOTE + lane.name().toLowerCase(Locale.ROOT) + " " + queue,
            () -> {
              if (where == null) {
                throw new IOException(RemoteKeys.URL + " is not set on this broker");
              }
              return task.run(new ClusterStore(stores.at(where), where.url(), clusterId));
            },
            Reply.<T>of(
                    result -> {
                      onSuccess(lane);
                      reply.succeed(result);
                    },
                    failure -> {
                      onFailure(state, failure);
                      reply.fail(failure);
                    })
                .via(callback -> {
                  state.running[queue]--;
                  state.progressMs = nowMs();
                  if (!isStopped) {
                    callback.run();
                  }
                }));
    if (!state.isBusy()) {
      state.progressMs = nowMs();
    }
    state.running[queue]++;
  }

  /** The tasks of a lane that have not finished. */
  int backlog(Lane lane) {
    LaneState state = lanes.get(lane);
    return state == null ? 0 : Arrays.stream(state.running).sum();
  }

  /** Whether a listing, a footer or a search has arrived within that time. */
  public boolean hasLookedUpWithin(long ms) {
    return lookedUpMs > nowMs() - ms;
  }

  private static int leastBusy(int[] running) {
    int best = 0;
    for (int i = 1; i < running.length; i++) {
      best = running[i] < running[best] ? i : best;
    }
    return best;
  }

  /** A store that is full, or credentials that only read, fail writes while reads succeed. */
  private void onSuccess(Lane succeeded) {
    if (succeeded == Lane.INDEX || succeeded == Lane.SEARCH) {
      lookedUpMs = nowMs();
    }
    lanes.forEach((lane, state) -> {
      if (lane == succeeded || (lane != Lane.UPLOAD && lane != Lane.DELETE)) {
        state.failure = null;
      }
    });
  }

  private void onFailure(LaneState state, Throwable cause) {
    String message = cause instanceof IOException ? "" + cause.getMessage() : cause.toString();
    if (cause instanceof BadObjectException bad) {
      badObjects.add(bad.log(), message, bad.endOffset());
      return;
    }
    long nowMs = nowMs();
    state.failure =
        new Failure(message, state.failure == null ? nowMs : state.failure.sinceMs, nowMs);
    if (nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      LOG.warn("A request to the bucket failed and will be retried: {}", message);
    }
  }

  /** The state {@code UNAVAILABLE} with its cause, or null if requests succeed. */
  public @Nullable BucketStatus trouble() {
    long nowMs = nowMs();
    for (LaneState state : lanes.values()) {
      Failure failure = state.failure;
      if (failure != null && nowMs - failure.lastMs < FORGET_MS) {
        return unavailable(failure.message, nowMs - failure.sinceMs);
      }
      if (state.isBusy() && nowMs - state.progressMs >= HUNG_MS) {
        return unavailable("A request to the store has not finished.", nowMs - state.progressMs);
      }
    }
    return null;
  }

  private static BucketStatus unavailable(String detail, long forMs) {
    return new BucketStatus(BucketStatus.State.UNAVAILABLE, detail, forMs, "", "");
  }

  /** Drops the replies of running tasks, which may return long after the logs are closed. */
  void stop() {
    isStopped = true;
  }

  private long nowMs() {
    return shard.clock().monotonicMs();
  }
}
