package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.topic.OngoingReassignments;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.field.PrivateField;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** KIP-455. */
class PartitionMovesTest {
  private final ControlledCluster cluster = ControlledCluster.of(6);

  @BeforeEach
  void create() {
    cluster.create("t", 1, 2);
  }

  private Errors move(Integer... target) {
    return move(true, Arrays.asList(target));
  }

  private Errors cancel() {
    return move(true, null);
  }

  private Errors move(boolean mayResize, @Nullable List<Integer> target) {
    var request = AdminRequests.reassign("t", 0, target).setAllowReplicationFactorChange(mayResize);
    CapturedReply<AlterPartitionReassignmentsResponseData> answer = new CapturedReply<>();
    cluster.controller.alterPartitionReassignments(request, answer);
    cluster.data.runAll();
    return Errors.forCode(answer.get().responses().get(0).partitions().get(0).errorCode());
  }

  private List<Integer> replicas() {
    return Replicas.toList(cluster.partition("t").replicas);
  }

  private List<Integer> adding() {
    return Replicas.toList(cluster.partition("t").addingReplicas);
  }

  private List<Integer> removing() {
    return Replicas.toList(cluster.partition("t").removingReplicas);
  }

  private ListPartitionReassignmentsResponseData list() {
    return OngoingReassignments.list(
        cluster.view.image(), new ListPartitionReassignmentsRequestData().setTopics(null));
  }

  @Test
  void a_partition_keeps_its_replicas_until_the_new_ones_are_in_sync() {
    assertThat(move(3, 4)).isEqualTo(Errors.NONE);

    assertThat(replicas()).containsExactly(3, 4, 1, 2);
    assertThat(adding()).containsExactly(3, 4);
    assertThat(removing()).containsExactly(1, 2);
    assertThat(cluster.isr("t")).containsExactly(1, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
    assertThat(cluster.partition("t").directory(3)).isEqualTo(ControlledCluster.directoryId(3));
  }

  private void followDefault() {
    assertThat(
            cluster.setConfig(
                ConfigResource.Type.TOPIC, "t", DefaultReplicaMarks.REQUESTED, "true"))
        .isEqualTo(Errors.NONE);
  }

  private boolean followsDefault() {
    return DefaultReplicaMarks.contains(cluster.view.image(), cluster.topicId("t"));
  }

  private Errors grow(Integer... target) {
    var request = AdminRequests.reassign("t", 0, List.of(target));
    PrivateField.DEFAULT_GROWTH.putLong(request, 1_000);
    CapturedReply<AlterPartitionReassignmentsResponseData> reply = new CapturedReply<>();
    cluster.controller.alterPartitionReassignments(request, reply);
    cluster.data.runAll();
    return Errors.forCode(reply.get().responses().get(0).partitions().get(0).errorCode());
  }

  private long rate() {
    return MoveKeys.bytesPerSecond(
        cluster.view.image(), Map.of(HealingConfig.THROTTLED_RATE, "1000"));
  }

  private void setRate(String key, long rate) {
    assertThat(cluster.setConfig(ConfigResource.Type.BROKER, "", key, String.valueOf(rate)))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void theRateThatWasSetLastAppliesToAGrowth() {
    followDefault();
    assertThat(grow(1, 2, 3)).isEqualTo(Errors.NONE);
    setRate(HealingConfig.THROTTLED_RATE, 2_000);
    assertThat(rate()).isEqualTo(2_000);
    setRate(MoveKeys.THROTTLED_RATE, 3_000);
    assertThat(rate()).isEqualTo(3_000);
    setRate(HealingConfig.THROTTLED_RATE, 500);
    assertThat(rate()).isEqualTo(500);
  }

  @Test
  void theRateOfGrowthLeavesOtherMovesAlone() {
    followDefault();
    setRate(MoveKeys.THROTTLED_RATE, 3_000);
    assertThat(move(1, 3)).isEqualTo(Errors.NONE);
    setRate(HealingConfig.THROTTLED_RATE, 500);
    assertThat(rate()).isEqualTo(3_000);
  }

  @Test
  void growthIsThrottledAndOnlyAnotherNumberOfReplicasEndsIt() {
    followDefault();
    assertThat(grow(1, 2, 3)).isEqualTo(Errors.NONE);
    assertThat(rate()).isEqualTo(1_000);
    assertThat(move(1, 2, 4)).isEqualTo(Errors.NONE);
    assertThat(cancel()).isEqualTo(Errors.NONE);
    assertThat(followsDefault()).isTrue();

    assertThat(move(1)).isEqualTo(Errors.NONE);

    assertThat(followsDefault()).isFalse();
    assertThat(grow(1, 2, 3)).isEqualTo(Errors.INVALID_REPLICATION_FACTOR);
  }

  @Test
  void aPartitionThatIsAddedDuringAMoveDoesNotCountTheLeavingReplicas() {
    move(1, 3);
    CapturedReply<CreatePartitionsResponseData> reply = new CapturedReply<>();

    cluster.controller.createPartitions(AdminRequests.createPartitions("t", 2), reply);
    cluster.data.runAll();

    assertThat(cluster.partition("t", 1).replicas).hasSize(2);
  }

  /** KAFKA-15665. */
  @Test
  void a_move_completes_only_when_all_target_replicas_are_in_sync() {
    move(3, 4);

    cluster.setIsr("t", 1, 2, 3);
    assertThat(replicas()).containsExactly(3, 4, 1, 2);
    assertThat(list().topics()).hasSize(1);
  }

  /** KAFKA-19212: the election is a clean one. */
  @Test
  void a_leader_that_is_being_removed_stops_leading_first() {
    move(3, 4);
    assertThat(cluster.setIsr("t", 1, 2, 3, 4)).isEqualTo(Errors.NEW_LEADER_ELECTED);

    assertThat(cluster.partition("t").leader).isEqualTo(ControlledCluster.NO_LEADER);
    assertThat(replicas()).containsExactly(3, 4, 1, 2);
    cluster.sendHeartbeat(3);
    assertThat(cluster.partition("t").leader).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.sendHeartbeat(1);

    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(replicas()).containsExactly(3, 4);
    assertThat(cluster.isr("t")).containsExactly(3, 4);
    assertThat(adding()).isEmpty();
    assertThat(removing()).isEmpty();
    assertThat(list().topics()).isEmpty();
    assertThat(cluster.partition("t").leaderRecoveryState).isEqualTo(LeaderRecoveryState.RECOVERED);
  }

  @Test
  void a_leader_that_stays_bumps_its_epoch_to_fence_the_removed_replicas() {
    int epoch = cluster.partition("t").leaderEpoch;
    move(1, 3);
    assertThat(cluster.setIsr("t", 1, 2, 3)).isEqualTo(Errors.NONE);

    assertThat(replicas()).containsExactly(1, 3);
    assertThat(cluster.isr("t")).containsExactly(1, 3);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
    assertThat(cluster.partition("t").leaderEpoch).isEqualTo(epoch + 1);
  }

  @Test
  void replicas_are_added_and_removed() {
    assertThat(move(1, 2, 3)).isEqualTo(Errors.NONE);
    cluster.setIsr("t", 1, 2, 3);
    assertThat(replicas()).containsExactly(1, 2, 3);
    assertThat(adding()).isEmpty();

    assertThat(move(1, 3)).isEqualTo(Errors.NONE);
    assertThat(replicas()).containsExactly(1, 3);
    assertThat(cluster.isr("t")).containsExactly(1, 3);
  }

  @Test
  void reordering_the_replicas_takes_effect_at_once() {
    assertThat(move(2, 1)).isEqualTo(Errors.NONE);

    assertThat(replicas()).containsExactly(2, 1);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
  }

  @Test
  void a_cancelled_move_restores_the_original_replicas() {
    move(3, 4);
    cluster.setIsr("t", 1, 2, 3);

    assertThat(cancel()).isEqualTo(Errors.NONE);

    assertThat(replicas()).containsExactly(1, 2);
    assertThat(cluster.isr("t")).containsExactly(1, 2);
    assertThat(adding()).isEmpty();
    assertThat(removing()).isEmpty();
    assertThat(cancel()).isEqualTo(Errors.NO_REASSIGNMENT_IN_PROGRESS);
  }

  @Test
  void a_cancelled_move_first_takes_the_leadership_from_an_added_replica() {
    move(3, 4);
    cluster.setIsr("t", 1, 2, 3);
    cluster.register(cluster.registrationAfterCleanShutdown(1)).get();
    assertThat(cluster.partition("t").leader).isEqualTo(3);
    cluster.sendHeartbeat(1);
    cluster.setIsr("t", 1, 2, 3);

    assertThat(cancel()).isEqualTo(Errors.NONE);
    assertThat(cluster.partition("t").leader).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.sendHeartbeat(3);

    assertThat(replicas()).containsExactly(1, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
  }

  @Test
  void a_cancelled_move_keeps_the_only_in_sync_replica_until_the_old_ones_catch_up() {
    move(3, 4);
    cluster.setIsr("t", 1, 2, 3);
    for (int id : List.of(1, 2, 3)) {
      cluster.register(cluster.registrationAfterCleanShutdown(id)).get();
    }
    cluster.sendHeartbeat(3);
    assertThat(cluster.isr("t")).containsExactly(3);

    assertThat(cancel()).isEqualTo(Errors.NONE);
    assertThat(replicas()).containsExactly(1, 2, 3);
    assertThat(cluster.partition("t").leader).isEqualTo(3);

    cluster.sendHeartbeat(1);
    cluster.sendHeartbeat(2);
    cluster.setIsr("t", 3, 1, 2);
    cluster.sendHeartbeat(3);
    assertThat(replicas()).containsExactly(1, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
  }

  @Test
  void the_last_electable_replica_is_not_removed() {
    move(3, 4);
    cluster.setIsr("t", 1, 2, 3);
    for (int id : List.of(1, 2, 3)) {
      cluster.register(cluster.registrationAfterPowerLoss(id)).get();
    }
    assertThat(cluster.isr("t")).isEmpty();
    assertThat(cluster.partition("t").lastKnownElr).containsExactly(3);

    assertThat(cancel()).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    List.of(1, 2, 3, 4).forEach(id -> cluster.report(id, "t", id == 3 ? 9 : 1));
    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(cancel()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_new_target_is_relative_to_the_replicas_before_the_first_move() {
    move(3, 4);
    assertThat(move(5, 2)).isEqualTo(Errors.NONE);

    assertThat(replicas()).containsExactlyInAnyOrder(5, 2, 1);
    assertThat(adding()).containsExactly(5);
    assertThat(removing()).containsExactly(1);
    cancel();
    assertThat(replicas()).containsExactlyInAnyOrder(1, 2);
  }

  @Test
  void targets_are_checked() {
    assertThat(move()).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(move(3, 3)).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(move(3, 99)).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    assertThat(move(false, List.of(3))).isEqualTo(Errors.INVALID_REPLICATION_FACTOR);
    assertThat(move(false, List.of(3, 4))).isEqualTo(Errors.NONE);
    assertThat(move(false, List.of(5, 6))).isEqualTo(Errors.NONE);
  }

  @Test
  void throttles_are_left_unchanged() {
    cluster.setConfig(
        ConfigResource.Type.TOPIC, "t", "leader.replication.throttled.replicas", "0:1");
    move(1, 3);
    cluster.setIsr("t", 1, 2, 3);

    assertThat(
            cluster
                .view
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, "t")))
        .containsEntry("leader.replication.throttled.replicas", "0:1");
  }

  @Test
  void a_new_replica_that_dies_keeps_the_move_waiting() {
    move(1, 3);
    cluster.roundTrip(cluster.heartbeat(3).setWantFence(true));

    assertThat(cluster.setIsr("t", 1, 2, 3)).isEqualTo(Errors.INELIGIBLE_REPLICA);
    cluster.sendHeartbeat(3);
    assertThat(cluster.setIsr("t", 1, 2, 3)).isEqualTo(Errors.NONE);
    assertThat(replicas()).containsExactly(1, 3);
  }
}
