package dev.tidemark.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimExchange;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer of the new protocol (KIP-848) joins a classic group, which converts the group. */
class OnlineUpgradeTest {
  private final GroupClient groups = new GroupClient();
  private final ConsumerMember consumer = new ConsumerMember(groups, "g");

  /** Uses a version that needs no second request for a member id. */
  private static JoinGroupRequest classicJoin(String memberId, String... protocols) {
    byte[] subscription =
        Utils.toArray(ConsumerProtocol.serializeSubscription(new Subscription(List.of("orders"))));
    var data =
        new JoinGroupRequestData()
            .setGroupId("g")
            .setMemberId(memberId)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(GroupClient.SESSION_MS)
            .setRebalanceTimeoutMs(GroupClient.REBALANCE_MS);
    for (String name : protocols) {
      data.protocols().add(new JoinGroupRequestProtocol().setName(name).setMetadata(subscription));
    }
    return new JoinGroupRequest(data, (short) 3);
  }

  private String firstMember(String... protocols) {
    SimExchange join = groups.node().send(classicJoin("", protocols));
    groups.advance(GroupClient.INITIAL_DELAY_MS);
    return GroupClient.joined(join).memberId();
  }

  private void assertConverts() {
    assertThat(consumer.heartbeat()).isEqualTo(Errors.NONE);
    assertThat(groups.list()).singleElement().asString().endsWith(" consumer");
  }

  @Test
  void theConsumerRetriesUntilTheFirstRebalanceHasSelectedAProtocol() {
    SimExchange classic = groups.node().send(classicJoin("", "range"));

    assertThat(consumer.heartbeat()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

    assertThat(classic.hasResponse()).as("the classic member is not disturbed").isFalse();
    groups.advance(GroupClient.INITIAL_DELAY_MS);
    assertConverts();
  }

  @Test
  void theConsumerRetriesWhileAMemberLacksTheSelectedProtocol() {
    String first = firstMember("range", "roundrobin");
    groups.node().send(classicJoin("", "roundrobin"));

    assertThat(consumer.heartbeat()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

    groups.node().send(classicJoin(first, "range", "roundrobin"));
    assertConverts();
  }

  @Test
  void theConsumerDoesNotWaitForOtherRebalances() {
    firstMember("range");
    groups.node().send(classicJoin("", "range"));
    assertThat(groups.state()).isEqualTo("PreparingRebalance");

    assertConverts();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void noClassicJoinComesBetweenTheCheckAndTheJoin(int eventsBetween) {
    var join =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("g")
            .setMemberId("m")
            .setRebalanceTimeoutMs(GroupClient.REBALANCE_MS)
            .setSubscribedTopicNames(List.of("orders"))
            .setTopicPartitions(List.of());
    SimExchange heartbeat =
        groups.node().post(new ConsumerGroupHeartbeatRequest.Builder(join).build());
    for (int i = 0; i < eventsBetween; i++) {
      groups.node().runNext();
    }

    groups.node().send(classicJoin("", "range"));

    assertThat(heartbeat.response().errorCounts()).containsOnlyKeys(Errors.NONE);
  }
}
