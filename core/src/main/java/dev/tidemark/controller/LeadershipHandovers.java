package dev.tidemark.controller;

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
 * Partitions that lost their leader while it may still serve: nobody is elected before the old
 * leader has acknowledged the metadata that took the partition from it, its lease has ended, or it
 * is proven to have stopped. So no two brokers ever serve one partition as its leader.
 *
 * <p>Every partition that is left without a leader gets here by itself, whatever the reason;
 * whoever has a proof calls {@link #onStopped}. A new active controller waits for the last known
 * leader. If the metadata name none it waits for all brokers, since the old leader may have been
 * reassigned away.
 */
final class LeadershipHandovers {
  private final Map<PartitionKey, Set<Integer>> waits = new HashMap<>();

  /** The metadata offset that each broker must apply for each partition, the oldest first. */
  private final NavigableMap<Integer, LinkedHashMap<PartitionKey, Long>> byBroker = new TreeMap<>();

  private final NavigableSet<PartitionKey> ready = new TreeSet<>();

  /** Of those that wait: any replica may lead once the wait is over, as somebody asked for. */
  private final Set<PartitionKey> uncleanWishes = new HashSet<>();

  /** True while no leader may be elected; {@code stopped} are brokers known not to serve. */
  boolean isHeld(PartitionKey key, Set<Integer> stopped) {
    Set<Integer> waited = waits.get(key);
    return waited != null && !stopped.containsAll(waited);
  }

  /** The brokers that are waited for, in order. */
  List<Integer> brokers() {
    return List.copyOf(byBroker.keySet());
  }

  boolean isWaitedFor(int brokerId) {
    return byBroker.containsKey(brokerId);
  }

  /** Partitions for which all that may have led them have stopped; they are to be elected now. */
  NavigableSet<PartitionKey> ready() {
    return ready;
  }

  /** Somebody wants any replica to lead once the wait is over; forgotten when it is. */
  void wishUnclean(PartitionKey key) {
    if (waits.containsKey(key)) {
      uncleanWishes.add(key);
    }
  }

  boolean isUncleanWished(PartitionKey key) {
    return uncleanWishes.contains(key);
  }

  /** An election was tried, and nobody is there: who returns will be elected. */
  void onNobodyElected(PartitionKey key) {
    ready.remove(key);
    uncleanWishes.remove(key);
  }

  /** This node decides from now on. */
  void onActive(MetadataImage image, Iterable<PartitionKey> leaderless, List<Integer> brokers) {
    waits.clear();
    byBroker.clear();
    ready.clear();
    uncleanWishes.clear();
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

  /** {@code needsNoWait} tells brokers that follow the metadata at once. */
  void onMetadataUpdate(MetadataDelta delta, MetadataImage image, IntPredicate needsNoWait) {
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

  /** The broker has applied the metadata up to {@code offset} and acts upon it. */
  void onAcknowledged(int brokerId, long offset) {
    Map<PartitionKey, Long> keys = byBroker.get(brokerId);
    while (keys != null && !keys.isEmpty()) {
      Map.Entry<PartitionKey, Long> oldest = keys.entrySet().iterator().next();
      if (oldest.getValue() > offset) {
        return;
      }
      release(oldest.getKey(), brokerId);
    }
  }

  /** The broker's lease has ended, or it is proven that it does not run. */
  void onStopped(int brokerId) {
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
    uncleanWishes.remove(key);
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
