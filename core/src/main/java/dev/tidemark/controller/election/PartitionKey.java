package dev.tidemark.controller.election;

import org.apache.kafka.common.Uuid;

/**
 * Identifies a partition by topic id. Keys are comparable, so that iteration order is
 * deterministic.
 */
public record PartitionKey(Uuid topicId, int partition) implements Comparable<PartitionKey> {
  @Override
  public int compareTo(PartitionKey other) {
    int byTopic = topicId.compareTo(other.topicId);
    return byTopic == 0 ? Integer.compare(partition, other.partition) : byTopic;
  }

  @Override
  public String toString() {
    return topicId + "-" + partition;
  }
}
