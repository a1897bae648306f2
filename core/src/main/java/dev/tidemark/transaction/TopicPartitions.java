package dev.tidemark.transaction;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** Converts between lists of partitions and the topic-by-topic form of Kafka's messages. */
final class TopicPartitions {
  private TopicPartitions() {}

  static Map<String, List<Integer>> byTopic(Collection<TopicPartition> partitions) {
    Map<String, List<Integer>> topics = new LinkedHashMap<>();
    for (TopicPartition one : partitions) {
      topics.computeIfAbsent(one.topic(), topic -> new ArrayList<>()).add(one.partition());
    }
    return topics;
  }

  static Stream<TopicPartition> of(String topic, List<Integer> indexes) {
    return indexes.stream().map(index -> new TopicPartition(topic, index));
  }

  /** The partition's state, or null if the cluster has no such partition. */
  static @Nullable PartitionRegistration find(MetadataImage image, TopicPartition partition) {
    TopicImage topic = image.topics().getTopic(partition.topic());
    return topic == null ? null : topic.partitions().get(partition.partition());
  }
}
