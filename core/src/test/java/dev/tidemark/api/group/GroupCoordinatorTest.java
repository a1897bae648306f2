package dev.tidemark.api.group;

import static dev.tidemark.api.group.GroupClient.offset;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimExchange;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Discovery, startup and shutdown of the group coordinator. */
class GroupCoordinatorTest {
  private final GroupClient groups = new GroupClient();

  @Test
  void the_first_group_creates_the_offsets_topic() {
    assertThat(groups.findCoordinator("g").nodeId()).isEqualTo(1);
    assertThat(groups.findCoordinator("g").port()).isEqualTo(9092);
    var topics = groups.node().image().topics();
    var topic = Objects.requireNonNull(topics.getTopic("__consumer_offsets"));
    assertThat(topic.partitions()).hasSize(4);
  }

  @Test
  void the_first_transactional_id_creates_the_transaction_topic() {
    assertThat(groups.findCoordinator(1, "tx").nodeId()).isEqualTo(1);
    assertThat(groups.node().image().topics().getTopic("__transaction_state").partitions())
        .hasSize(50);
  }

  @Test
  void offsets_and_groups_survive_a_restart() {
    groups.commit("orders", 42);
    JoinGroupResponseData joined = groups.joinAlone();
    groups.sync(joined, joined.memberId(), "mine");

    groups.restart();
    groups.findCoordinator("g");
    assertThat(offset(groups.fetch("orders"))).isEqualTo(42);
    assertThat(groups.list()).containsExactly("g Stable classic");
    assertThat(groups.heartbeat(joined)).isEqualTo(Errors.NONE);
  }

  @Test
  void a_group_has_to_wait_until_its_offsets_partition_is_open() {
    groups.commit("orders", 42);
    groups.restartWithoutOffsets();
    groups.findCoordinator("g");
    assertThat(groups.fetch("orders").errorCode())
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());

    groups.setOffsetsReadable(true);
    groups.advance(10_000);
    assertThat(offset(groups.fetch("orders"))).isEqualTo(42);
  }

  @Test
  void a_stopped_coordinator_fails_pending_requests() {
    SimExchange waiting = groups.joinAsNewMember();
    assertThat(waiting.hasResponse()).isFalse();

    groups.node().stop();
    assertThat(waiting.hasResponse()).isTrue();
  }

  @Test
  void offsets_of_a_topic_deleted_before_the_first_group_request_are_deleted() {
    groups.commit("orders", 50);
    groups.restart();
    groups.deleteTopic();
    groups.createTopic();
    groups.findCoordinator("g");

    assertThat(offset(groups.fetch("orders"))).isEqualTo(-1);
  }

  @Test
  void offsets_of_a_topic_deleted_while_no_coordinator_was_active_are_deleted() {
    groups.commit("orders", 50);
    groups.restartWithoutOffsets();
    groups.deleteTopic();
    groups.createTopic();
    groups.setOffsetsReadable(true);
    groups.restart();
    groups.findCoordinator("g");

    assertThat(offset(groups.fetch("orders"))).isEqualTo(-1);
    assertThat(groups.fetch((short) 9, null).topics()).isEmpty();

    groups.commit("orders", 7);
    groups.restart();
    groups.findCoordinator("g");
    assertThat(offset(groups.fetch("orders"))).isEqualTo(7);
  }

  @Test
  void offsets_stored_without_a_topic_id_last_exactly_as_long_as_their_topic() {
    groups.commitWithoutTopicId(50);
    groups.restart();
    groups.findCoordinator("g");
    assertThat(offset(groups.fetch("orders"))).isEqualTo(50);

    groups.restartWithoutOffsets();
    groups.deleteTopic();
    groups.createTopic();
    groups.setOffsetsReadable(true);
    groups.findCoordinator("g");
    groups.advance(10_000);
    assertThat(offset(groups.fetch("orders"))).isEqualTo(-1);

    groups.restart();
    groups.findCoordinator("g");
    assertThat(offset(groups.fetch("orders"))).isEqualTo(-1);
  }

  @Test
  void a_failed_load_is_retried_in_the_same_leader_epoch() {
    groups.commit("orders", 42);
    groups.restart();
    int epoch = groups.offsetsLeaderEpoch();
    groups.setOffsetsReadable(false);
    groups.findCoordinator("g");
    assertThat(groups.fetch("orders").errorCode()).isNotZero();
    groups.setOffsetsReadable(true);

    groups.advance(10_000);

    assertThat(offset(groups.fetch("orders"))).isEqualTo(42);
    assertThat(groups.offsetsLeaderEpoch()).isEqualTo(epoch);
  }

  @Test
  void an_explicit_replication_factor_of_the_offsets_topic_is_not_lowered() {
    GroupClient client = new GroupClient(Map.of("offsets.topic.replication.factor", "3"));

    var coordinator = client.findCoordinator("g");

    assertThat(coordinator.errorCode()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    assertThat(coordinator.errorMessage()).contains("offsets.topic.replication.factor");
    assertThat(client.node().image().topics().getTopic("__consumer_offsets")).isNull();
  }
}
