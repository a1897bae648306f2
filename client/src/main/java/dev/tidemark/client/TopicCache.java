package dev.tidemark.client;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Caches topic ids and partition counts from the admin client, because producers and consumers
 * expose only topic names.
 */
final class TopicCache {
  /** How long a new topic may take to reach every broker's metadata. */
  private static final Duration PROPAGATION = Duration.ofSeconds(1);

  private static final String ORIGIN = "tidemark.link.origin";

  private record Descent(Uuid topicId, Uuid origin) {}

  private final Admin admin;
  private final Set<Descent> descents = ConcurrentHashMap.newKeySet();
  private final Map<String, TopicDescription> topics = new ConcurrentHashMap<>();

  TopicCache(Admin admin) {
    this.admin = admin;
  }

  int partitionCount(String topic, Deadline deadline) {
    return get(new TopicPartition(topic, 0), deadline).partitions().size();
  }

  /** Returns the last known id, and fails if the partition does not exist. */
  Uuid id(TopicPartition partition, Deadline deadline) {
    return get(partition, deadline).topicId();
  }

  /**
   * Returns whether the topic still has this id. Ids are never reused, so a match proves that all
   * requests that named the topic since the id was cached went to this topic, not to a recreated
   * one.
   */
  boolean isCurrent(String topic, Uuid id, Deadline deadline) {
    try {
      topics.put(
          topic,
          HedgedRequest.call(
              ms ->
                  requireNonNull(
                      admin
                          .describeTopics(
                              TopicCollection.ofTopicIds(List.of(id)),
                              new DescribeTopicsOptions().timeoutMs(ms))
                          .topicIdValues()
                          .get(id)),
              deadline,
              "the metadata of " + topic));
      return true;
    } catch (UnknownTopicIdException | UnknownTopicOrPartitionException e) {
      topics.remove(topic);
      return false;
    }
  }

  /**
   * Whether the topic with this id is, or was, a mirror of {@code origin}. Needs DescribeConfigs.
   */
  boolean hasOrigin(String topic, Uuid topicId, Uuid origin, Deadline deadline) {
    Descent descent = new Descent(topicId, origin);
    if (descents.contains(descent)) {
      return true;
    }
    ConfigEntry origins;
    try {
      origins = configs(topic, deadline).get(ORIGIN);
    } catch (TopicAuthorizationException e) {
      return false;
    }
    // Configs are read by name, so they may be those of a newer topic.
    if (origins != null
        && origins.value() != null
        && List.of(origins.value().split("\\s*,\\s*", -1)).contains(origin.toString())
        && isCurrent(topic, topicId, deadline)) {
      descents.add(descent);
    }
    return descents.contains(descent);
  }

  private TopicDescription get(TopicPartition partition, Deadline deadline) {
    if (partition.partition() < 0) {
      throw new IllegalArgumentException(
          "Partitions are numbered from 0, not " + partition.partition());
    }
    TopicDescription topic = topics.get(partition.topic());
    Deadline propagation = null;
    while (topic == null || partition.partition() >= topic.partitions().size()) {
      if (propagation != null) {
        if (propagation.remainingMs() == 0) {
          throw new UnknownTopicOrPartitionException(
              topic == null
                  ? "Topic " + partition.topic() + " does not exist. Create it first."
                  : "%s does not exist. Use a partition from 0 to %d."
                      .formatted(partition, topic.partitions().size() - 1));
        }
        deadline.backOff(partition + " to exist");
      }
      topic = describe(partition.topic(), deadline);
      propagation = propagation == null ? Deadline.after(PROPAGATION) : propagation;
    }
    return topic;
  }

  /** Requests the topic's description from a broker; returns null if the topic is unknown there. */
  @Nullable TopicDescription describe(String name, Deadline deadline) {
    try {
      TopicDescription topic =
          HedgedRequest.call(
              ms ->
                  requireNonNull(
                      admin
                          .describeTopics(List.of(name), new DescribeTopicsOptions().timeoutMs(ms))
                          .topicNameValues()
                          .get(name)),
              deadline,
              "the metadata of " + name);
      topics.put(name, topic);
      return topic;
    } catch (UnknownTopicOrPartitionException e) {
      return null;
    }
  }

  Config configs(String topic, Deadline deadline) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    while (true) {
      var _ = get(new TopicPartition(topic, 0), deadline);
      try {
        return HedgedRequest.call(
            ms ->
                requireNonNull(
                    admin
                        .describeConfigs(
                            List.of(resource), new DescribeConfigsOptions().timeoutMs(ms))
                        .values()
                        .get(resource)),
            deadline,
            "the configs of " + topic);
      } catch (UnknownTopicOrPartitionException e) {
        topics.remove(topic);
        deadline.backOff("the configs of " + topic);
      }
    }
  }
}
