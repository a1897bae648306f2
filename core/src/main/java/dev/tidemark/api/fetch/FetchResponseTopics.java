package dev.tidemark.api.fetch;

import dev.tidemark.partition.request.PartitionFetch;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/** Groups consecutive partitions of the same topic in a Fetch response. */
final class FetchResponseTopics {
  private final FetchResponseData response;
  private PartitionFetch.@Nullable Key lastKey;
  private @Nullable FetchableTopicResponse last;

  FetchResponseTopics(FetchResponseData response) {
    this.response = response;
  }

  void add(PartitionFetch.Key key, PartitionData data) {
    FetchableTopicResponse topic = last;
    if (topic == null || lastKey == null || !sameTopic(lastKey, key)) {
      topic = new FetchableTopicResponse().setTopicId(key.topicId());
      if (key.topic() != null) {
        topic.setTopic(key.topic());
      }
      response.responses().add(topic);
      last = topic;
      lastKey = key;
    }
    topic.partitions().add(data);
  }

  private static boolean sameTopic(PartitionFetch.Key one, PartitionFetch.Key other) {
    return one.topic() == null
        ? one.topicId().equals(other.topicId())
        : one.topic().equals(other.topic());
  }
}
