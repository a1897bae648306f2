package dev.tidemark.protocol.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.junit.jupiter.api.Test;

class KeyedCollectionsTest {
  private int hashes;

  private final class CountedTopic extends TopicProduceData {
    @Override
    public int hashCode() {
      hashes++;
      return super.hashCode();
    }

    @Override
    public boolean equals(Object other) {
      return super.equals(other);
    }
  }

  @Test
  void removingRepeatedKeysHashesEachEntryAtMostOnce() {
    var topics = new TopicProduceDataCollection();
    for (int i = 0; i < KeyHashes.MAX_EQUAL; i++) {
      topics.add(new CountedTopic().setName("denied"));
    }
    List.of("b", "a", "b").forEach(name -> topics.add(new CountedTopic().setName(name)));
    int before = topics.size();
    hashes = 0;

    KeyedCollections.removeIf(topics, topic -> topic.name().equals("denied"));

    assertThat(hashes).isLessThanOrEqualTo(before);
    assertThat(topics).extracting(TopicProduceData::name).containsExactly("b", "a", "b");
    assertThat(topics.findAll(new TopicProduceData().setName("b"))).hasSize(2);
  }

  @Test
  void otherCollectionsAreFilteredToo() {
    List<String> names = new ArrayList<>(List.of("a", "b"));
    KeyedCollections.removeIf(names, "a"::equals);
    assertThat(names).containsExactly("b");
  }

  @Test
  void topicsAreAppendedWithoutHashingTheirIds() {
    var hashed = new HashSet<Uuid>();
    var topics = new LinkedHashMap<Uuid, ShareFetchableTopicResponse>();
    for (int i = 1; i <= 100; i++) {
      topics.put(
          new Uuid(i, i),
          new ShareFetchableTopicResponse() {
            @Override
            public int hashCode() {
              hashed.add(topicId());
              return super.hashCode();
            }

            @Override
            public boolean equals(Object other) {
              return super.equals(other);
            }
          });
    }
    var responses = new ShareFetchResponseData().responses();

    KeyedCollections.fillUnindexed(responses, topics, ShareFetchableTopicResponse::setTopicId);

    assertThat(responses.stream().map(topic -> topic.topicId()))
        .containsExactlyElementsOf(topics.keySet());
    assertThat(hashed).hasSize(100).doesNotContainAnyElementsOf(topics.keySet());
  }
}
