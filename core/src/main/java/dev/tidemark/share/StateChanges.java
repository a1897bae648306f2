package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.group.Detour;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.MetadataView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.ShardGroupCoordinator;
import org.apache.kafka.server.share.persister.PartitionData;

/**
 * Applies the initializations, resets and deletions of share groups' state in the order in which
 * their coordinators decided them. Owned by shard 0.
 *
 * <p>A group has one change at a time. Each gets a state epoch above all earlier ones, so the share
 * coordinator recognizes a request that arrives late, and a leader that still has the old state.
 */
final class StateChanges {
  /** Long enough for a failover. The coordinator or its client repeats a change that fails. */
  private static final long TIMEOUT_MS = 15_000;

  /**
   * A state epoch's high bits are the coordinator's leader epoch, and these low bits count its
   * changes.
   */
  private static final int COUNTER_BITS = 16;

  private static final int MAX_LEADER_EPOCH = 1 << 14;

  private final Shard shard;
  private final MetadataView view;
  private final GroupCoordination groups;
  private final Map<String, CompletableFuture<?>> lastChanges = new HashMap<>();

  /** By partition of the offsets topic. */
  private final Map<Integer, Integer> lastEpochs = new HashMap<>();

  StateChanges(Shard shard, MetadataView view, GroupCoordination groups) {
    this.shard = shard;
    this.view = view;
    this.groups = groups;
  }

  /**
   * Completes {@code results} in the order of the calls. After an error, a call may still take
   * effect.
   */
  void apply(
      ShareStateClient client,
      String group,
      List<StateCall> calls,
      CompletableFuture<List<PartitionData>> results) {
    Change change = new Change(client, group, calls, results);
    // Also ends a change that an exception has interrupted, for which the next one would wait.
    Timers.Timer timeout = shard.timers().schedule(TIMEOUT_MS, change::fail);
    Detour.whenComplete(
        shard,
        results,
        (done, failure) -> {
          lastChanges.remove(group, results);
          timeout.cancel();
        });
    CompletableFuture<?> previous = lastChanges.put(group, results);
    if (previous == null) {
      change.start();
    } else {
      // A later event, so that the coordinator has recorded the previous change's result.
      Detour.whenComplete(shard, previous, (done, failure) -> shard.execute(change::start));
    }
  }

  private final class Change {
    private final ShareStateClient client;
    private final String group;
    private final List<StateCall> calls;
    private final CompletableFuture<List<PartitionData>> results;
    private final StateCalls sender;
    private final int offsetsPartition;
    private final int leaderEpoch;

    Change(
        ShareStateClient client,
        String group,
        List<StateCall> calls,
        CompletableFuture<List<PartitionData>> results) {
      this.client = client;
      this.group = group;
      this.calls = calls;
      this.results = results;
      this.sender = new StateCalls(shard, view, client, TIMEOUT_MS);
      this.offsetsPartition = groups.coordinator().partitionFor(group);
      this.leaderEpoch = groups.leaderEpoch(offsetsPartition);
    }

    void start() {
      sender.sendAll(
          calls.stream().map(call -> call.as(StateCall.Api.SUMMARY, 0, -1)).toList(),
          this::maySend,
          this::prove);
    }

    /** Shows that the stored epochs, which were read before, are not from a successor. */
    private void prove(List<PartitionData> stored) {
      client.prove(
          Topic.GROUP_METADATA_TOPIC_NAME,
          offsetsPartition,
          isProven -> {
            if (isProven) {
              onStored(stored);
            } else {
              fail();
            }
          });
    }

    private void onStored(List<PartitionData> stored) {
      if (hasEnded()) {
        return;
      }
      Detour.whenComplete(
          shard,
          groups.initializedSharePartitions(group),
          (initialized, failure) -> {
            if (failure != null) {
              fail();
            } else if (!hasEnded()) {
              send(nextEpoch(stored), initialized);
            }
          });
    }

    /** Fails the change if the leader epoch in which it was decided is over. */
    private boolean hasEnded() {
      if (leaderEpoch < 0 || leaderEpoch != groups.leaderEpoch(offsetsPartition)) {
        fail();
      }
      return results.isDone();
    }

    private boolean maySend() {
      return !hasEnded() && client.mayServe(Topic.GROUP_METADATA_TOPIC_NAME, offsetsPartition);
    }

    private int nextEpoch(List<PartitionData> stored) {
      long highest = stored.stream().mapToInt(PartitionData::stateEpoch).max().orElse(0);
      highest = Math.max(highest, lastEpochs.getOrDefault(offsetsPartition, 0));
      int first = Math.min(leaderEpoch, MAX_LEADER_EPOCH) << COUNTER_BITS;
      int epoch = (int) Math.min(Integer.MAX_VALUE, Math.max(first, highest + 1));
      lastEpochs.put(offsetsPartition, epoch);
      return epoch;
    }

    /**
     * Members get only partitions that the group lists as initialized. Those may have progress,
     * which only a reset replaces. What is stored for any other is left over from an earlier
     * attempt.
     */
    private void send(int epoch, Map<Uuid, Set<Integer>> initialized) {
      List<StateCall> due = new ArrayList<>();
      List<Integer> indexes = new ArrayList<>();
      for (int i = 0; i < calls.size(); i++) {
        StateCall call = calls.get(i);
        Set<Integer> known = initialized.getOrDefault(call.topicId(), Set.of());
        boolean isReset =
            call.api() == StateCall.Api.INITIALIZE
                && call.data().stateEpoch() != ShardGroupCoordinator.SUBSCRIPTION_EPOCH;
        boolean isListed = known.contains(call.data().partition());
        if (isListed && call.api() == StateCall.Api.DELETE) {
          fail(); // an earlier change has listed the partition again; a retry removes it
          return;
        }
        if (isReset || !isListed) {
          long subscriptionStart = known.isEmpty() ? -1 : 0; // an added partition is read whole
          due.add(
              call.as(call.api(), epoch, isReset ? call.data().startOffset() : subscriptionStart));
          indexes.add(i);
        }
      }
      sender.sendAll(
          due,
          this::maySend,
          sent -> {
            List<PartitionData> all =
                new ArrayList<>(calls.stream().map(StateCall::succeeded).toList());
            for (int i = 0; i < sent.size(); i++) {
              all.set(indexes.get(i), sent.get(i));
            }
            results.complete(all);
          });
    }

    void fail() {
      if (!results.isDone()) {
        results.complete(
            calls.stream()
                .map(call ->
                    call.failed(
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        "A coordinator is not available, or another change of the group has interfered. Retry, and check the partitions of __share_group_state and __consumer_offsets."))
                .toList());
      }
    }
  }
}
