package dev.tidemark.plan;

import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;

/** Chooses the topics that can gain replicas, now that the cluster has grown. */
public final class TopicGrowth {
  private TopicGrowth() {}

  /**
   * Returns those of the target replication factors that their topics lack. A topic waits until
   * enough brokers are active: with two replicas and a min ISR of 2, either broker's failure would
   * stop it.
   */
  public static Map<String, Integer> due(ClusterModel cluster, Map<String, Integer> targets) {
    long active =
        cluster.brokers().stream().filter(one -> one.state() == ClusterModel.State.ACTIVE).count();
    Map<String, IntSummaryStatistics> sizes = new TreeMap<>();
    for (ClusterModel.Partition one : cluster.partitions()) {
      if (targets.containsKey(one.id().topic())) {
        sizes
            .computeIfAbsent(one.id().topic(), topic -> new IntSummaryStatistics())
            .accept(one.target().size());
      }
    }
    Map<String, Integer> factors = new TreeMap<>();
    sizes.forEach((topic, size) -> {
      int target = targets.getOrDefault(topic, 0);
      if (size.getMin() < target && size.getMax() <= target && target <= active) {
        factors.put(topic, target);
      }
    });
    return factors;
  }
}
