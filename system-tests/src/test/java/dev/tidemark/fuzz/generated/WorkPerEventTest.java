package dev.tidemark.fuzz.generated;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.image.TopicImage;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * No event does work for each topic of a group, or for each group. What an event allocates stands
 * for its work. On the shard, each case would take several times the bound.
 */
class WorkPerEventTest {
  private static final int TOPICS = 2_000;
  private static final List<String> ALL = GroupClient.numbered(0, TOPICS);

  /** Above the largest batch buffer that the coordinator allocates in advance. */
  private static final long MAX_BYTES = 1_200_000;

  private static VirtualNode node;
  private static Administrator administrator;

  @BeforeAll
  static void start() throws IOException {
    var _ = LogWatch.ofProcess();
    node = new VirtualNode(new VirtualNode.Setup(false, 1, false));
    administrator = new Administrator(node);
    administrator.setUp(false);
    administrator.createNumbered(0, TOPICS);
    GroupClient first = new GroupClient(administrator, "loads the classes");
    first.join("a", List.of("t0"));
    first.join("b", "t1");
    first.syncClassic(first.joinClassic("c", List.of("t0")), List.of());
  }

  private static void assertSmallEvents(Runnable requests) {
    long _ = node.events().takeMostBytes();
    requests.run();
    assertThat(node.events().takeMostBytes()).isLessThan(MAX_BYTES);
  }

  private static void assertHasAllTopics(ConsumerGroupHeartbeatResponseData response) {
    assertThat(response.assignment().topicPartitions()).hasSize(TOPICS);
  }

  @Test
  void joiningWithManyTopicsAndLeaving() {
    GroupClient group = new GroupClient(administrator, "names");
    assertSmallEvents(() -> {
      assertHasAllTopics(group.join("a", ALL));
      assertThat(group.join("b", ALL).errorCode()).isZero();
      assertThat(group.leave("a").errorCode()).isZero();
    });
  }

  @Test
  void joiningWithAPatternThatMatchesManyTopics() {
    GroupClient group = new GroupClient(administrator, "pattern");
    assertSmallEvents(
        () -> assertHasAllTopics(group.heartbeat("a", group.join("a", "t[0-9]+").memberEpoch())));
  }

  @Test
  void convertingAClassicGroupWithManyTopics() {
    GroupClient group = new GroupClient(administrator, "classic");
    group.syncClassic(group.joinClassic("old", ALL), ALL);
    assertSmallEvents(() -> assertThat(group.join("new", ALL).errorCode()).isZero());
  }

  @Test
  void deletingATopicForWhichManyGroupsHaveOffsets() {
    TopicImage topic = node.image().topics().getTopic(Vocabulary.TOPICS.get(0));
    for (int i = 0; i < 1_500; i++) {
      new GroupClient(administrator, "g" + i).commit(topic);
    }
    assertSmallEvents(() -> administrator.delete(List.of(topic.name())));
  }
}
