package dev.tidemark.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.junit.jupiter.api.Test;

/** An expression within all limits can still take many seconds to match a thousand topics. */
class RegexSubscriptionTest {
  private final SimBroker node = SimBroker.create(Map.of("offsets.topic.num.partitions", "1"));
  private final ConsumerGroupHeartbeatRequestData member =
      new ConsumerGroupHeartbeatRequestData()
          .setGroupId("g")
          .setMemberId("m")
          .setRebalanceTimeoutMs(1000)
          .setSubscribedTopicRegex("t.*")
          .setTopicPartitions(List.of());

  private Assignment heartbeat() {
    node.advanceMs(2_000);
    var request = new ConsumerGroupHeartbeatRequest(member, (short) 1);
    var response = node.call(request, ConsumerGroupHeartbeatResponse.class).data();
    member.setMemberEpoch(response.memberEpoch());
    return response.assignment();
  }

  @Test
  void topicsAreMatchedOffTheShard() {
    new SimClient(node, node.clock()).create("t", 1);
    var find = new FindCoordinatorRequestData().setKey("g");
    node.call(
        new FindCoordinatorRequest.Builder(find).build((short) 3), FindCoordinatorResponse.class);
    node.hold("group coordinator");

    assertThat(heartbeat().topicPartitions()).isEmpty();
    assertThat(heartbeat().topicPartitions()).isEmpty();

    node.release();
    assertThat(heartbeat().topicPartitions()).hasSize(1);
  }
}
