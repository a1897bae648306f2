package dev.tidemark.cli.cluster;

import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/** Evens out preferred leaders by reordering replica lists, which moves no data. */
final class PreferredLeaders {
  private final Collection<List<Integer>> assignments;
  private final Map<Integer, Integer> leaderships = new TreeMap<>();

  private PreferredLeaders(Collection<List<Integer>> assignments) {
    this.assignments = assignments;
    assignments.forEach(replicas -> leaderships.merge(replicas.get(0), 1, Integer::sum));
  }

  /**
   * Reorders the replica lists in place. The loop terminates because each shift lowers the sum of
   * the squares of the brokers' leader counts.
   */
  static void spread(Collection<List<Integer>> assignments) {
    boolean shifted;
    do {
      shifted = new PreferredLeaders(assignments).shiftOne();
    } while (shifted);
  }

  private boolean shiftOne() {
    for (Map.Entry<Integer, Integer> broker : leaderships.entrySet()) {
      if (shift(broker.getKey(), broker.getValue() - 2, new HashSet<>())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Moves one leadership from {@code from} to a broker that has at most {@code maxLeaderships}. The
   * move is either direct, or goes through a chain of brokers that each gain one leadership and
   * give up another.
   */
  private boolean shift(int from, int maxLeaderships, Set<Integer> visited) {
    return visited.add(from)
        && (passOn(from, to -> leaderships.getOrDefault(to, 0) <= maxLeaderships)
            || passOn(from, to -> shift(to, maxLeaderships, visited)));
  }

  private boolean passOn(int from, IntPredicate accepts) {
    for (List<Integer> replicas : assignments) {
      for (int i = 1; replicas.get(0) == from && i < replicas.size(); i++) {
        if (accepts.test(replicas.get(i))) {
          Collections.swap(replicas, 0, i);
          return true;
        }
      }
    }
    return false;
  }
}
