package dev.tidemark.cli.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Plans replica assignments when brokers are added or removed. As few replicas as possible move,
 * each to the broker with the fewest replicas; ties go to the lowest id. A new replica gets the old
 * one's position in the assignment, so the replacement of a preferred leader becomes the preferred
 * leader.
 */
public final class ReplicaSpread {
  private final Map<TopicPartition, List<Integer>> before;
  private final Map<TopicPartition, List<Integer>> after = new TreeMap<>(ClusterState.ORDER);
  private final Map<Integer, Integer> load = new TreeMap<>();

  /**
   * Creates a plan without moves.
   *
   * @param replicas the assignments that may change
   * @param targets the brokers that may receive replicas
   * @param all the assignments that count toward each broker's load
   */
  public ReplicaSpread(
      Map<TopicPartition, List<Integer>> replicas,
      Collection<Integer> targets,
      Map<TopicPartition, List<Integer>> all) {
    this.before = replicas;
    replicas.forEach((partition, ids) -> after.put(partition, new ArrayList<>(ids)));
    targets.forEach(id -> load.put(id, 0));
    all.values()
        .forEach(ids -> ids.forEach(id -> load.computeIfPresent(id, (key, count) -> count + 1)));
  }

  /**
   * Replaces the replicas on the leaving brokers. Returns false if there are too few target
   * brokers.
   */
  public boolean vacate(IntPredicate isLeaving) {
    for (List<Integer> ids : after.values()) {
      for (int i = 0; i < ids.size(); i++) {
        if (isLeaving.test(ids.get(i))) {
          int next = leastLoaded(ids);
          if (next < 0) {
            return false;
          }
          replace(ids, i, next);
        }
      }
    }
    return true;
  }

  /**
   * Adds replicas until each partition has {@code replicationFactor} of them, or a replica on every
   * target broker.
   */
  public void raiseTo(int replicationFactor) {
    for (List<Integer> ids : after.values()) {
      while (ids.size() < Math.min(replicationFactor, load.size())) {
        int next = leastLoaded(ids);
        ids.add(next);
        load.merge(next, 1, Integer::sum);
      }
    }
  }

  private int leastLoaded(List<Integer> without) {
    int best = -1;
    for (int id : load.keySet()) {
      if (!without.contains(id) && (best < 0 || load(id) < load(best))) {
        best = id;
      }
    }
    return best;
  }

  private int load(int id) {
    return load.getOrDefault(id, 0);
  }

  private void replace(List<Integer> ids, int index, int next) {
    int old = ids.set(index, next);
    load.computeIfPresent(old, (key, count) -> count - 1);
    load.merge(next, 1, Integer::sum);
  }

  /**
   * Moves replicas from the most to the least loaded brokers while that improves the balance, and
   * then spreads the preferred leaders.
   */
  public void balance() {
    // At most as many moves as there are replicas.
    int movesLeft = after.values().stream().mapToInt(List::size).sum();
    boolean moved = true;
    while (moved && movesLeft > 0) {
      moved = moveOne();
      movesLeft--;
    }
    PreferredLeaders.spread(after.values());
  }

  private boolean moveOne() {
    List<Integer> target = new ArrayList<>();
    int from = -1;
    int index = -1;
    int to = -1;
    for (List<Integer> ids : after.values()) {
      int next = leastLoaded(ids);
      for (int i = 0; next >= 0 && i < ids.size(); i++) {
        int gain = load(ids.get(i)) - load(next);
        if (gain > 1 && (to < 0 || gain > load(from) - load(to))) {
          target = ids;
          index = i;
          from = ids.get(i);
          to = next;
        }
      }
    }
    if (to < 0) {
      return false;
    }
    replace(target, index, to);
    return true;
  }

  /** Returns the new assignments of the partitions that change. */
  public Map<TopicPartition, List<Integer>> changes() {
    Map<TopicPartition, List<Integer>> changes = new TreeMap<>(ClusterState.ORDER);
    after.forEach(
        (partition, ids) -> {
          if (!ids.equals(before.get(partition))) {
            changes.put(partition, ids);
          }
        });
    return changes;
  }
}
