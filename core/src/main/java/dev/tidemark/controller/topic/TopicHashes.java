package dev.tidemark.controller.topic;

import dev.tidemark.metadata.RejectedException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;

/**
 * Limits the topics whose names have the same {@code hashCode}, for one CreateTopics request.
 * Kafka's metadata image compares such names one by one, in every lookup on every node.
 */
final class TopicHashes {
  static final int MAX_EQUAL = 64;

  private final Map<Integer, Integer> counts = new HashMap<>();

  /** Scans all topics, so that no per-topic state has to be kept between requests. */
  TopicHashes(MetadataImage image, CreateTopicsRequestData request) {
    request.topics().forEach(topic -> counts.put(topic.name().hashCode(), 0));
    for (String name : image.topics().topicsByName().keySet()) {
      counts.computeIfPresent(name.hashCode(), (hash, count) -> count + 1);
    }
  }

  /**
   * Throws {@link RejectedException} if too many topics have the name's hash. Internal topics are
   * exempt, so that no client can block their creation.
   */
  void check(String name) {
    if (counts.getOrDefault(name.hashCode(), 0) >= MAX_EQUAL && !Topic.isInternal(name)) {
      throw new RejectedException(
          Errors.POLICY_VIOLATION,
          "%d topics have the same Java hash code as '%s', which is the limit; choose another name."
              .formatted(MAX_EQUAL, name));
    }
  }

  void onCreated(String name) {
    counts.merge(name.hashCode(), 1, Integer::sum);
  }
}
