package dev.tidemark.testkit;

import java.util.Map;

/**
 * A topic that is created when the cluster starts.
 *
 * @param replicas the replication factor; 0 until the default is resolved
 */
record NewTopic(String name, int partitions, int replicas, Map<String, String> configs) {
  NewTopic {
    configs = Map.copyOf(configs);
  }

  NewTopic withReplicas(int replicationFactor) {
    return new NewTopic(name, partitions, replicationFactor, configs);
  }
}
