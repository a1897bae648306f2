package dev.tidemark.controller.election;

import dev.tidemark.env.Probe;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Tracks the partitions whose old leader may still serve. No new leader is elected until the old
 * one has acknowledged the metadata that removed it, its lease has expired, or it is proven to have
 * stopped. So a partition never has two serving leaders.
 *
 * <p>Every partition that loses its leader is added automatically; callers with proof that a broker
 * has stopped call {@link #onStopped}. A new active controller makes each leaderless partition wait
 * for its last known leader. If the metadata names none, the partition waits for all brokers, since
 * the old leader may no longer be one of its replicas.
 */
public final class LeadershipHandovers {
  private final Map<PartitionKey, Set<Integer>> waits = new HashMap<>();

  /** The metadata offset that each broker must apply for each partition, oldest first. */
  private final NavigableMap<Integer, LinkedHashMap<PartitionKey, Long>> byBroker = new TreeMap<>();

  private final NavigableSet<PartitionKey> ready = new TreeSet<>();

  /** The waiting partitions for which an unclean election was requested. */
  private final Set<PartitionKey> uncleanRequests = new HashSet<>();

  /**
   * Whether the election must still wait. {@code stopped} are brokers known to have stopped
   * serving.
   */
  public boolean isHeld(PartitionKey key, Set<Integer> stopped) {
    Set<Integer> waited = waits.get(key);
    return waited != null && !stopped.containsAll(waited);
  }

  /** The brokers that the partition waits for, sorted by id. */
  public Set<Integer> awaited(PartitionKey key) {
    return waits.getOrDefault(key, Set.of());
  }

  /** The brokers that some partition waits for, sorted by id. */
  public List<Integer> brokers() {
    return List.copyOf(byBroker.keySet());
  }

  public boolean isWaitedFor(int brokerId) {
    return byBroker.containsKey(brokerId);
  }

  /**
   * The partitions whose possible old leaders have all stopped, and that are ready for an election.
   */
  public NavigableSet<PartitionKey> ready() {
    return ready;
  }

  /** Requests that an unclean election be held once the partition's current wait ends. */
  public void requestUnclean(PartitionKey key) {
    if (waits.containsKey(key)) {
      uncleanRequests.add(key);
    }
  }

  public boolean isUncleanRequested(PartitionKey key) {
    return uncleanRequests.contains(key);
  }

  /**
   * Ends a handover whose election found no candidate. The next replica to return triggers another
   * election.
   */
  public void onNoCandidate(PartitionKey key) {
    ready.remove(key);
    uncleanRequests.remove(key);
  }

  /** Rebuilds the waits when this node becomes the active controller. */
  public void onActive(
      MetadataImage image, Iterable<PartitionKey> leaderless, List<Integer> brokers) {
    waits.clear();
    byBroker.clear();
    ready.clear();
    uncleanRequests.clear();
    long offset = image.provenance().lastContainedOffset();
    for (PartitionKey key : leaderless) {
      TopicImage topic = image.topics().getTopic(key.topicId());
      PartitionRegistration state = topic == null ? null : topic.partitions().get(key.partition());
      if (state == null) {
        continue;
      }
      List<Integer> suspects =
          state.lastKnownElr.length > 0 ? Replicas.toList(state.lastKnownElr) : brokers;
      suspects.forEach(broker -> await(key, broker, offset));
    }
  }

  /**
   * Starts or ends waits for the partitions that the delta changes. {@code needsNoWait} tests for
   * brokers that apply metadata synchronously.
   */
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, IntPredicate needsNoWait) {
    long offset = image.provenance().lastContainedOffset();
    PartitionDeltas.forEach(
        delta,
        (key, before, after) -> {
          if (after == null || after.hasLeader()) {
            forget(key);
          } else if (before != null && before.hasLeader() && !needsNoWait.test(before.leader)) {
            Probe.OLD_LEADER_AWAITED.reached();
            await(key, before.leader, offset);
          }
        });
  }

  /**
   * Releases the waits that the broker has satisfied by applying the metadata up to {@code offset}.
   */
  public void onAcknowledged(int brokerId, long offset) {
    Map<PartitionKey, Long> keys = byBroker.get(brokerId);
    while (keys != null && !keys.isEmpty()) {
      Map.Entry<PartitionKey, Long> oldest = keys.entrySet().iterator().next();
      if (oldest.getValue() > offset) {
        return;
      }
      release(oldest.getKey(), brokerId);
    }
  }

  /** Releases all waits for a broker whose lease has expired or that is proven to have stopped. */
  public void onStopped(int brokerId) {
    onAcknowledged(brokerId, Long.MAX_VALUE);
  }

  private void await(PartitionKey key, int brokerId, long offset) {
    waits.computeIfAbsent(key, any -> new TreeSet<>()).add(brokerId);
    byBroker.computeIfAbsent(brokerId, any -> new LinkedHashMap<>()).put(key, offset);
    ready.remove(key);
  }

  private void release(PartitionKey key, int brokerId) {
    dropFromBroker(key, brokerId);
    Set<Integer> waited = waits.get(key);
    if (waited != null && waited.remove(brokerId) && waited.isEmpty()) {
      waits.remove(key);
      ready.add(key);
    }
  }

  private void forget(PartitionKey key) {
    ready.remove(key);
    uncleanRequests.remove(key);
    Set<Integer> waited = waits.remove(key);
    if (waited != null) {
      waited.forEach(broker -> dropFromBroker(key, broker));
    }
  }

  private void dropFromBroker(PartitionKey key, int brokerId) {
    Map<PartitionKey, Long> keys = byBroker.get(brokerId);
    if (keys != null) {
      keys.remove(key);
      if (keys.isEmpty()) {
        byBroker.remove(brokerId);
      }
    }
  }
}
