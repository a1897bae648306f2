package dev.tidemark.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class RecreatedOffsetsTopicTest {
  @Test
  void isLoadedAgainInTheSameLeaderEpoch() {
    CoordinatorFixture node = new CoordinatorFixture(1);
    assertThat(node.commit(1)).isEqualTo(Errors.NONE);

    node.recreateOffsetsTopic();

    var fetched = node.fetch();
    node.shard.runAll();
    assertThat(fetched)
        .isCompletedWithValueMatching(group -> group.errorCode() == 0 && group.topics().isEmpty());
    assertThat(node.commit(2)).isEqualTo(Errors.NONE);
  }
}
