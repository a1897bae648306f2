package dev.tidemark.controller.election;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the committed partitions by broker and by state, so that the cost of a broker's state
 * change depends on its own partitions and not on the size of the cluster.
 */
public final class PartitionIndex {
  private static final NavigableSet<PartitionKey> NONE =
      java.util.Collections.unmodifiableNavigableSet(new TreeSet<>());

  private final Map<Integer, NavigableSet<PartitionKey>> byReplica = new HashMap<>();
  private final Map<Integer, Integer> leaderships = new HashMap<>();
  private final NavigableSet<PartitionKey> leaderless = new TreeSet<>();
  private final NavigableSet<PartitionKey> notPreferred = new TreeSet<>();
  private final NavigableSet<PartitionKey> withEligible = new TreeSet<>();

  /** The partitions that have a replica on the broker, sorted. */
  public NavigableSet<PartitionKey> of(int brokerId) {
    return byReplica.getOrDefault(brokerId, NONE);
  }

  /** How many partitions the broker leads. */
  public int leaderships(int brokerId) {
    return leaderships.getOrDefault(brokerId, 0);
  }

  /** The partitions without a leader. */
  public NavigableSet<PartitionKey> leaderless() {
    return leaderless;
  }

  /** The partitions whose leader is not the preferred replica. */
  public NavigableSet<PartitionKey> notPreferred() {
    return notPreferred;
  }

  /** The partitions with a non-empty ELR (KIP-966). */
  public NavigableSet<PartitionKey> withEligible() {
    return withEligible;
  }

  public void onMetadataUpdate(MetadataDelta delta) {
    PartitionDeltas.forEach(
        delta,
        (key, before, after) -> {
          int[] replicasBefore = before == null ? Replicas.NONE : before.replicas;
          int[] replicasAfter = after == null ? Replicas.NONE : after.replicas;
          if (!Arrays.equals(replicasBefore, replicasAfter)) {
            removeReplicas(key, replicasBefore);
            addReplicas(key, replicasAfter);
          }
          if (before != null) {
            removeState(key, before);
          }
          if (after != null) {
            addState(key, after);
          }
        });
  }

  private void addReplicas(PartitionKey key, int[] replicas) {
    for (int replica : replicas) {
      byReplica.computeIfAbsent(replica, id -> new TreeSet<>()).add(key);
    }
  }

  private void addState(PartitionKey key, PartitionRegistration state) {
    if (!state.hasLeader()) {
      leaderless.add(key);
    } else {
      leaderships.merge(state.leader, 1, Integer::sum);
      if (!state.hasPreferredLeader()) {
        notPreferred.add(key);
      }
    }
    if (state.elr.length > 0) {
      withEligible.add(key);
    }
  }

  private void removeReplicas(PartitionKey key, int[] replicas) {
    for (int replica : replicas) {
      NavigableSet<PartitionKey> keys = byReplica.get(replica);
      if (keys != null) {
        keys.remove(key);
        if (keys.isEmpty()) {
          byReplica.remove(replica);
        }
      }
    }
  }

  private void removeState(PartitionKey key, PartitionRegistration state) {
    if (state.hasLeader()) {
      leaderships.merge(state.leader, -1, PartitionIndex::sumOrNull);
    }
    leaderless.remove(key);
    notPreferred.remove(key);
    withEligible.remove(key);
  }

  private static @Nullable Integer sumOrNull(int one, int other) {
    int sum = one + other;
    return sum == 0 ? null : sum;
  }
}
