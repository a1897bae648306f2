package dev.tidemark.api.fetch;

import dev.tidemark.partition.request.FetchResult;
import dev.tidemark.partition.request.PartitionFetch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * The partitions that one client fetches, cached so that its requests list only changes (KIP-227).
 */
final class FetchSession {
  /**
   * Each 64 characters of a topic name add 1 to a partition's weight. They take about half as much
   * memory as the partition itself.
   */
  private static final int CHARS_PER_WEIGHT = 64;

  private static final int MAX_TOPIC_LENGTH = 249;

  private final int id;
  private final boolean usesTopicIds;
  private final Map<PartitionFetch.Key, FetchedPartition> partitions = new LinkedHashMap<>();
  private int nextEpoch = FetchMetadata.nextEpoch(FetchMetadata.INITIAL_EPOCH);
  private long lastUsedMs;
  private int weight;

  FetchSession(int id, boolean usesTopicIds, long nowMs) {
    this.id = id;
    this.usesTopicIds = usesTopicIds;
    this.lastUsedMs = nowMs;
  }

  int id() {
    return id;
  }

  boolean usesTopicIds() {
    return usesTopicIds;
  }

  int nextEpoch() {
    return nextEpoch;
  }

  long lastUsedMs() {
    return lastUsedMs;
  }

  /** Advances the session epoch when a request arrives. */
  void advance(long nowMs) {
    nextEpoch = FetchMetadata.nextEpoch(nextEpoch);
    lastUsedMs = nowMs;
  }

  /** Applies the partitions that a request adds, changes or forgets. */
  void update(FetchRequestData request) {
    for (FetchTopic topic : request.topics()) {
      int before = partitions.size();
      for (FetchPartition requested : topic.partitions()) {
        PartitionFetch.Key key = key(topic.topic(), topic.topicId(), requested.partition());
        partitions.computeIfAbsent(key, FetchedPartition::new).update(requested);
      }
      weight += (partitions.size() - before) * weightOf(topic.topic());
    }
    for (ForgottenTopic topic : request.forgottenTopicsData()) {
      for (int partition : topic.partitions()) {
        if (partitions.remove(key(topic.topic(), topic.topicId(), partition)) != null) {
          weight -= weightOf(topic.topic());
        }
      }
    }
  }

  private PartitionFetch.Key key(String topic, Uuid topicId, int partition) {
    return usesTopicIds
        ? new PartitionFetch.Key(null, topicId, partition)
        : new PartitionFetch.Key(topic, Uuid.ZERO_UUID, partition);
  }

  /** The number of partitions, where those with long topic names count several times. */
  int weight() {
    return weight;
  }

  /**
   * The weight of one partition of the topic. An illegally long name weighs more than the limit, so
   * its session is never cached.
   */
  static int weightOf(String topic) {
    return topic.length() > MAX_TOPIC_LENGTH
        ? FetchSessions.MAX_PARTITIONS + 1
        : 1 + topic.length() / CHARS_PER_WEIGHT;
  }

  /** The partitions in the order in which they are served. */
  List<FetchedPartition> inOrder() {
    return new ArrayList<>(partitions.values());
  }

  /** Builds the response to a read of {@code requested}; an incremental one lists only changes. */
  FetchResponseData respond(
      List<FetchedPartition> requested, FetchResult result, boolean incremental) {
    FetchResponseData response = new FetchResponseData().setSessionId(id);
    FetchResponseTopics topics = new FetchResponseTopics(response);
    for (int i = 0; i < requested.size(); i++) {
      FetchedPartition partition = requested.get(i);
      PartitionData data = result.partitions().get(i);
      boolean changed = partition.recordResponse(data);
      if (!incremental || changed) {
        topics.add(partition.key(), data);
      }
      if (FetchResponse.recordsSize(data) > 0) {
        moveToEnd(partition);
      }
    }
    return response;
  }

  /** Moves a partition that returned records to the end, so that each partition gets its turn. */
  void moveToEnd(FetchedPartition served) {
    if (partitions.remove(served.key(), served)) {
      partitions.put(served.key(), served);
    }
  }
}
