package dev.tidemark.share;

import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.shard.ShardPlacement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Locks records for one ShareFetch request, waiting for them as long as it allows. Locking is a
 * side effect, so the shards cannot all read at once and be trimmed afterwards, as for a Fetch. The
 * fetch waits on all shards, but acquires from one after another, with what is left of its limits.
 * Owned by shard 0.
 */
public final class ShareFetch {
  private final ShardCalls<SharePartitions> shards;
  private final int minBytes;
  private final Consumer<Map<TopicIdPartition, PartitionData>> done;
  private final Consumer<RuntimeException> onFailure;
  private final Map<TopicIdPartition, PartitionData> results = new LinkedHashMap<>();
  private final List<Runnable> watches = new ArrayList<>();
  private final Map<Integer, Long> seenBytes = new HashMap<>();
  private Acquisition remaining;
  private Timers.@Nullable Timer timeout;

  /** Counts the waits, so that a late notification of an earlier one is ignored. */
  private int waits;

  private boolean waiting;
  private boolean timedOut;
  private boolean mustRespond;
  private boolean ended;
  private boolean finished;

  /** {@code done} receives the partitions with records or an error. */
  public ShareFetch(
      ShardCalls<SharePartitions> shards,
      Acquisition wanted,
      int minBytes,
      Consumer<Map<TopicIdPartition, PartitionData>> done,
      Consumer<RuntimeException> onFailure) {
    this.shards = shards;
    this.remaining = wanted;
    this.minBytes = minBytes;
    this.done = done;
    this.onFailure = onFailure;
  }

  public void start(int maxWaitMs) {
    timedOut = maxWaitMs <= 0;
    if (!timedOut) {
      timeout =
          shards.shard(shards.here()).timers().schedule(maxWaitMs, () -> guarded(this::onTimeout));
    }
    attempt();
  }

  /** Locks nothing more, and completes with what is locked already. */
  public void end() {
    ended = true;
    if (waiting) {
      finish();
    }
  }

  private void onTimeout() {
    timedOut = true;
    if (waiting) {
      stopWaiting();
      attempt();
    }
  }

  private void attempt() {
    if (!shards.local().needsRounds()) {
      acquire();
      return;
    }
    Map<Integer, List<TopicIdPartition>> owners = byOwner();
    Join all = Join.of(owners.size() + 1, () -> guarded(this::acquire));
    owners.forEach((owner, wanted) ->
        shards.<List<TopicIdPartition>>call(
            owner,
            (partitions, result) -> partitions.prove(wanted, result),
            unproven -> {
              // This error does not end the wait, or the consumer would spin for the whole
              // outage.
              ApiError error = new ApiError(Errors.NOT_LEADER_OR_FOLLOWER);
              unproven.forEach(one -> results.put(one, SharePartitions.failed(error)));
              all.arrive();
            },
            onFailure));
    all.arrive();
  }

  private void acquire() {
    visit(byOwner().entrySet().iterator(), minBytes > 1 && !timedOut);
  }

  /** The partitions that have no result yet. */
  private Map<Integer, List<TopicIdPartition>> byOwner() {
    return byOwner(
        shards.placement(),
        remaining.partitions().stream().filter(one -> !results.containsKey(one)).toList());
  }

  private static Map<Integer, List<TopicIdPartition>> byOwner(
      ShardPlacement placement, List<TopicIdPartition> partitions) {
    Map<Integer, List<TopicIdPartition>> byOwner = new LinkedHashMap<>();
    for (TopicIdPartition one : partitions) {
      byOwner
          .computeIfAbsent(
              placement.ownerOf(one.topic(), one.partition()), owner -> new ArrayList<>())
          .add(one);
    }
    return byOwner;
  }

  /**
   * The partitions that should go last in the next fetch: those that delivered, and those that had
   * nothing when the whole limit was left. An idle one that stayed first would keep its shard
   * first.
   */
  public static List<TopicIdPartition> turnsTaken(
      ShardPlacement placement,
      List<TopicIdPartition> wanted,
      Map<TopicIdPartition, PartitionData> results) {
    List<TopicIdPartition> taken = new ArrayList<>();
    boolean isLimitWhole = true;
    for (List<TopicIdPartition> ofShard : byOwner(placement, wanted).values()) {
      for (TopicIdPartition one : ofShard) {
        PartitionData result = results.get(one);
        boolean hasDelivered = result != null && !result.acquiredRecords().isEmpty();
        if (hasDelivered || isLimitWhole) {
          taken.add(one);
        }
        isLimitWhole &= !hasDelivered;
      }
    }
    return isLimitWhole ? List.of() : taken;
  }

  private void visit(
      Iterator<Map.Entry<Integer, List<TopicIdPartition>>> owners, boolean onlyCounts) {
    if (ended || remaining.isSatisfied()) {
      finish();
    } else if (owners.hasNext()) {
      var owner = owners.next();
      Acquisition part = remaining.of(owner.getValue());
      shards.<SharePartitions.Pass>call(
          owner.getKey(),
          (partitions, result) -> result.accept(partitions.acquire(part, onlyCounts)),
          pass -> {
            add(pass.partitions());
            seenBytes.put(owner.getKey(), pass.availableBytes());
            visit(owners, onlyCounts);
          },
          onFailure);
    } else if (onlyCounts
        && (timedOut || seenBytes.values().stream().mapToLong(bytes -> bytes).sum() >= minBytes)) {
      visit(byOwner().entrySet().iterator(), false);
    } else if (mustRespond || timedOut) {
      finish();
    } else {
      await();
    }
  }

  private void add(Map<TopicIdPartition, PartitionData> found) {
    found.forEach((partition, data) -> {
      results.put(partition, data);
      remaining = remaining.less(data);
      // A consumer repeats its fetch at once, so only an error that sends it elsewhere ends the
      // wait.
      mustRespond |=
          !data.acquiredRecords().isEmpty()
              || data.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code();
    });
  }

  private void await() {
    waiting = true;
    int wait = ++waits;
    for (var owner : byOwner().entrySet()) {
      Acquisition part = remaining.of(owner.getValue());
      long seen = seenBytes.getOrDefault(owner.getKey(), 0L);
      Runnable cancel =
          shards.<Map<TopicIdPartition, PartitionData>>await(
              owner.getKey(),
              (partitions, result, failed) -> partitions.watch(part, seen, result),
              errors -> guarded(() -> onNotified(wait, errors)),
              onFailure);
      if (!waiting || waits != wait) {
        cancel.run();
        return;
      }
      watches.add(cancel);
    }
  }

  private void onNotified(int wait, Map<TopicIdPartition, PartitionData> errors) {
    if (waiting && waits == wait) {
      stopWaiting();
      add(errors);
      seenBytes.clear();
      attempt();
    }
  }

  /** An exception must fail this request, and not the event that ended its wait. */
  private void guarded(Runnable step) {
    Failures.contain(step, onFailure);
  }

  private void stopWaiting() {
    waiting = false;
    List<Runnable> cancellations = List.copyOf(watches);
    watches.clear();
    cancellations.forEach(Runnable::run);
  }

  private void finish() {
    if (!finished) {
      finished = true;
      stopWaiting();
      if (timeout != null) {
        timeout.cancel();
      }
      done.accept(results);
    }
  }
}
