package dev.tidemark.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.junit.jupiter.api.Test;

/** The consumer group protocol (KIP-848), in which the broker assigns the partitions. */
class ConsumerGroupTest {
  private static final long INTERVAL_MS = 5_000;
  private static final long SESSION_MS = 45_000;

  private GroupClient groups = new GroupClient();

  private ConsumerMember member() {
    return new ConsumerMember(groups, "c");
  }

  /** Sends heartbeats for all members until nothing has changed for several rounds. */
  private void settle(ConsumerMember... members) {
    for (int round = 0; round < 8; round++) {
      for (ConsumerMember member : members) {
        assertThat(member.heartbeat()).isEqualTo(Errors.NONE);
      }
      groups.advance(INTERVAL_MS);
    }
  }

  private DescribedGroup described() {
    return groups
        .node()
        .call(
            new ConsumerGroupDescribeRequest.Builder(
                    new ConsumerGroupDescribeRequestData().setGroupIds(List.of("c")))
                .build(),
            ConsumerGroupDescribeResponse.class)
        .data()
        .groups()
        .get(0);
  }

  @Test
  void a_single_member_gets_all_partitions() {
    ConsumerMember member = member();
    settle(member);
    assertThat(member.partitions()).containsExactly(0, 1);
    assertThat(groups.list()).singleElement().asString().startsWith("c ").endsWith(" consumer");
    assertThat(described().members())
        .singleElement()
        .matches(m -> m.memberId().equals(member.id()));
    int epoch = member.epoch();
    settle(member);
    assertThat(member.epoch()).as("nothing has changed").isEqualTo(epoch);
    assertThat(member.leave()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_partition_is_assigned_only_after_its_previous_owner_has_revoked_it() {
    ConsumerMember first = member();
    settle(first);
    ConsumerMember second = member();
    assertThat(second.heartbeat()).isEqualTo(Errors.NONE);
    assertThat(second.partitions()).isEmpty();
    for (int round = 0; round < 8; round++) {
      for (ConsumerMember member : List.of(second, first)) {
        assertThat(member.heartbeat()).isEqualTo(Errors.NONE);
        assertThat(Collections.disjoint(first.partitions(), second.partitions())).isTrue();
      }
      groups.advance(INTERVAL_MS);
    }
    assertThat(first.partitions()).hasSize(1);
    assertThat(second.partitions()).hasSize(1);

    assertThat(second.leave()).isEqualTo(Errors.NONE);
    settle(first);
    assertThat(first.partitions()).containsExactly(0, 1);
  }

  @Test
  void aCommitByNameWithAnOldEpochSucceedsOnlyForOwnedPartitions() {
    ConsumerMember first = member();
    settle(first);
    int oldEpoch = first.epoch();
    ConsumerMember second = member();
    settle(first, second);

    assertThat(first.epoch()).isGreaterThan(oldEpoch);
    assertThat(commitByName(first, oldEpoch, first.partitions().get(0))).isEqualTo(Errors.NONE);
    assertThat(commitByName(first, oldEpoch, second.partitions().get(0)))
        .isEqualTo(Errors.STALE_MEMBER_EPOCH);
  }

  private Errors commitByName(ConsumerMember member, int epoch, int partition) {
    var offset = new OffsetCommitRequestPartition().setPartitionIndex(partition);
    var topic = new OffsetCommitRequestTopic().setName("orders").setPartitions(List.of(offset));
    var data =
        new OffsetCommitRequestData()
            .setGroupId("c")
            .setMemberId(member.id())
            .setGenerationIdOrMemberEpoch(epoch)
            .setTopics(List.of(topic));
    var request = new OffsetCommitRequest(data, (short) 9);
    return GroupClient.error(
        groups.node().call(request, OffsetCommitResponse.class).data().topics());
  }

  @Test
  void the_partitions_of_a_silent_member_are_reassigned() {
    ConsumerMember first = member();
    ConsumerMember second = member();
    settle(first, second);
    assertThat(first.partitions()).hasSize(1);
    for (long silentMs = INTERVAL_MS; silentMs < SESSION_MS; silentMs += INTERVAL_MS) {
      assertThat(first.partitions()).hasSize(1);
      assertThat(first.heartbeat()).isEqualTo(Errors.NONE);
      groups.advance(INTERVAL_MS);
    }
    settle(first);
    assertThat(first.partitions()).containsExactly(0, 1);
    assertThat(second.heartbeat()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  @Test
  void members_continue_after_a_broker_restart() {
    ConsumerMember first = member();
    ConsumerMember second = member();
    settle(first, second);
    int epoch = first.epoch();
    List<Integer> partitions = first.partitions();
    groups.restart();
    groups.findCoordinator("c");
    settle(first, second);
    assertThat(first.epoch()).isEqualTo(epoch);
    assertThat(first.partitions()).isEqualTo(partitions);
  }

  @Test
  void a_fenced_member_joins_again_with_epoch_zero() {
    // KAFKA-19233
    ConsumerMember member = member();
    settle(member);
    int epoch = member.epoch();
    member.epoch(epoch + 7);
    assertThat(member.heartbeat()).isEqualTo(Errors.FENCED_MEMBER_EPOCH);
    member.epoch(0);
    assertThat(member.heartbeat()).isEqualTo(Errors.NONE);
    settle(member);
    assertThat(member.partitions()).containsExactly(0, 1);
    assertThat(described().members()).hasSize(1);
  }

  @Test
  void a_group_that_became_empty_has_an_assignment_of_its_epoch() {
    // KAFKA-20442
    ConsumerMember first = member();
    ConsumerMember second = member();
    settle(first, second);
    first.leave();
    second.leave();
    for (int run = 0; run < 2; run++) {
      DescribedGroup group = described();
      assertThat(group.groupState()).isEqualTo("Empty");
      assertThat(group.assignmentEpoch()).isEqualTo(group.groupEpoch());
      groups.restart();
      groups.findCoordinator("c");
    }
  }

  @Test
  void a_member_without_an_id_gets_the_same_one_from_the_same_seed() {
    ConsumerGroupHeartbeatRequestData data =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("c")
            .setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(List.of("orders"))
            .setTopicPartitions(List.of());
    ConsumerGroupHeartbeatRequest request =
        new ConsumerGroupHeartbeatRequest.Builder(data).build((short) 0);
    String one = memberIdOf(request);
    groups = new GroupClient();
    assertThat(one).isNotEmpty().isEqualTo(memberIdOf(request));
  }

  private String memberIdOf(ConsumerGroupHeartbeatRequest request) {
    return groups.node().call(request, ConsumerGroupHeartbeatResponse.class).data().memberId();
  }

  @Test
  void aWallClockThatStepsBackDoesNotStallAssignments() {
    ConsumerMember first = member();
    settle(first);
    groups.node().clock().jumpWallMs(-600_000);

    ConsumerMember second = member();
    settle(first, second);

    assertThat(second.partitions()).hasSize(1);
  }
}
