package dev.tidemark.plan;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;

/** The replication factors that internal topics should have, now that the cluster has grown. */
public final class InternalTopics {
  private static final int DEFAULT_FACTOR = 3;
  private static final Map<String, String> FACTOR_KEYS = new TreeMap<>();

  static {
    FACTOR_KEYS.put(Topic.GROUP_METADATA_TOPIC_NAME, "offsets.topic.replication.factor");
    FACTOR_KEYS.put(Topic.TRANSACTION_STATE_TOPIC_NAME, "transaction.state.log.replication.factor");
    FACTOR_KEYS.put(
        Topic.SHARE_GROUP_STATE_TOPIC_NAME, "share.coordinator.state.topic.replication.factor");
  }

  private InternalTopics() {}

  public static List<String> names() {
    return List.copyOf(FACTOR_KEYS.keySet());
  }

  /**
   * The topics that lack replicas, with their full factor. A topic waits until enough brokers are
   * active: with two replicas and a min ISR of 2, either broker's failure would stop it.
   *
   * @param brokerConfigs the values that server.properties sets
   */
  public static Map<String, Integer> toGrow(
      ClusterModel cluster, Map<String, String> brokerConfigs) {
    long active =
        cluster.brokers().stream().filter(one -> one.state() == ClusterModel.State.ACTIVE).count();
    Map<String, Integer> factors = new TreeMap<>();
    FACTOR_KEYS.forEach((topic, key) -> {
      int factor = fullFactor(key, brokerConfigs);
      var sizes =
          cluster.partitions().stream()
              .filter(one -> one.id().topic().equals(topic))
              .mapToInt(one -> one.target().size())
              .summaryStatistics();
      if (sizes.getMin() < factor && sizes.getMax() <= factor && factor <= active) {
        factors.put(topic, factor);
      }
    });
    return factors;
  }

  /** Whether this is an internal topic that would grow from so many replicas. */
  public static boolean wouldGrow(String topic, int factor, Map<String, String> brokerConfigs) {
    String key = FACTOR_KEYS.get(topic);
    return key != null && factor < fullFactor(key, brokerConfigs);
  }

  private static int fullFactor(String key, Map<String, String> brokerConfigs) {
    String configured = brokerConfigs.get(key);
    return configured == null ? DEFAULT_FACTOR : Integer.parseInt(configured.strip());
  }
}
