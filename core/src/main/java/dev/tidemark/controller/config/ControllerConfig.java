package dev.tidemark.controller.config;

import dev.tidemark.controller.election.MetadataDraft;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * The controller's configs from server.properties.
 *
 * @param numPartitions the default partition count
 * @param defaultReplicationFactor empty means 3, or the number of brokers if that is lower
 * @param batchPartitions the most partitions that one batch of a divisible decision changes
 * @param properties all of server.properties, which supplies the last fallback for topic configs
 */
public record ControllerConfig(
    int nodeId,
    int numPartitions,
    OptionalInt defaultReplicationFactor,
    boolean deleteTopicEnable,
    int batchPartitions,
    Map<String, String> properties) {
  public ControllerConfig {
    properties = new TreeMap<>(properties);
  }

  /** With the largest batches. */
  public ControllerConfig(
      int nodeId,
      int numPartitions,
      OptionalInt defaultReplicationFactor,
      boolean deleteTopicEnable,
      Map<String, String> properties) {
    this(
        nodeId,
        numPartitions,
        defaultReplicationFactor,
        deleteTopicEnable,
        MetadataDraft.MAX_CHANGES,
        properties);
  }
}
