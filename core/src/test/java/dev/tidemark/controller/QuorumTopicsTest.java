package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.election.LateReports;
import dev.tidemark.controller.election.ReplicaReportsField;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.protocol.AdminRequests;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QuorumTopicsTest {
  private static final String MIN_ISR = "min.insync.replicas";

  private final ControlledCluster cluster = ControlledCluster.of(5);

  private Errors set(String key, String value) {
    return cluster.setConfig(ConfigResource.Type.TOPIC, "t", key, value);
  }

  private void create(Integer... replicas) {
    cluster.create("t", replicas);
    assertThat(set(CommitConfig.SLACK, "1")).isEqualTo(Errors.NONE);
    cluster.sendHeartbeat(1);
  }

  private CommitConfig rule() {
    return CommitConfig.of(cluster.view.image(), "t");
  }

  private void report(int broker, int leaderEpoch, ReplicaReport.Status status) {
    ReplicaReport report =
        new ReplicaReport(cluster.topicId("t"), 0, leaderEpoch, status, 0, 0, 0, List.of());
    cluster.send(ReplicaReportsField.put(cluster.heartbeat(broker), List.of(report)));
  }

  @Test
  void configs_that_would_break_the_rule_are_rejected() {
    create(1, 2, 3, 4);
    assertThat(
            List.of(
                set(MIN_ISR, "1"),
                set(MIN_ISR, "4"),
                set(CommitConfig.SLACK, "2"),
                set(CommitConfig.SLACK, "-1"),
                set(CommitConfig.DRAINING, "true")))
        .containsOnly(Errors.INVALID_CONFIG);
    assertThat(
            cluster
                .view
                .image()
                .configs()
                .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, "t")))
        .isEqualTo(Map.of(MIN_ISR, "2", CommitConfig.SLACK, "1"));
    assertThat(set(MIN_ISR, "3")).isEqualTo(Errors.NONE);
  }

  @Test
  void switching_on_needs_a_full_isr_and_a_topic_that_is_not_internal() {
    cluster.create("t", 1, 2, 3);
    cluster.setIsr("t", 1, 2);
    assertThat(set(CommitConfig.SLACK, "1")).isEqualTo(Errors.INVALID_CONFIG);
    cluster.create("__consumer_offsets", 1, 2, 3);
    assertThat(
            cluster.setConfig(
                ConfigResource.Type.TOPIC, "__consumer_offsets", CommitConfig.SLACK, "1"))
        .isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void a_report_from_a_cancelled_switch_does_not_finish_the_next() {
    create(1, 2, 3);
    set(CommitConfig.SLACK, "0");
    int firstEpoch = cluster.partition("t").leaderEpoch;
    set(CommitConfig.SLACK, "1");
    assertThat(rule()).isEqualTo(new CommitConfig(1, false));
    set(CommitConfig.SLACK, "0");
    report(1, firstEpoch, ReplicaReport.Status.DRAINED);
    assertThat(rule()).isEqualTo(new CommitConfig(1, true));
    report(1, cluster.partition("t").leaderEpoch, ReplicaReport.Status.DRAINED);
    assertThat(rule()).isEqualTo(CommitConfig.ISR);
  }

  @Test
  void an_added_partition_has_enough_replicas_and_must_drain_too() {
    create(1, 2, 3);
    set(CommitConfig.SLACK, "0");
    CreatePartitionsRequestData request = new CreatePartitionsRequestData();
    request
        .topics()
        .add(
            new CreatePartitionsRequestData.CreatePartitionsTopic()
                .setName("t")
                .setCount(2)
                .setAssignments(null));
    cluster.controller.createPartitions(request, new CapturedReply<>());
    report(1, cluster.partition("t").leaderEpoch, ReplicaReport.Status.DRAINED);
    assertThat(cluster.partition("t", 1).replicas).hasSize(3);
    assertThat(rule().draining()).isTrue();
  }

  @Test
  void a_cancellation_must_leave_min_isr_plus_slack_members() {
    create(1, 2, 3);
    assertThat(reassign(List.of(1, 4, 5))).isEqualTo(Errors.NONE);
    cluster.setIsr("t", 1, 2, 3, 4);
    cluster.restartUncleanly(3);
    assertThat(reassign(null)).isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    cluster.sendHeartbeat(3);
    cluster.setIsr("t", 1, 2, 3, 4);
    assertThat(reassign(null)).isEqualTo(Errors.NONE);
  }

  @Test
  void an_election_waits_briefly_for_an_earlier_replica() {
    create(1, 2, 3, 4);
    cluster.restartUncleanly(1);
    List.of(3, 4)
        .forEach(id -> report(id, cluster.partition("t").leaderEpoch, ReplicaReport.Status.ONLINE));
    cluster.control.advance(LateReports.WAIT_MS - 1);
    cluster.data.runAll();
    assertThat(cluster.partition("t").hasLeader()).isFalse();
    cluster.control.advance(1);
    cluster.data.runAll();
    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(cluster.controller.uncleanElections()).isZero();
  }

  @Test
  void an_operator_can_elect_before_any_report_and_that_counts_as_unclean() {
    create(1, 2, 3);
    cluster.restartUncleanly(1);
    cluster.controller.electLeaders(
        new ElectLeadersRequestData()
            .setElectionType(ElectionType.UNCLEAN.value)
            .setTopicPartitions(null),
        new CapturedReply<>());
    cluster.data.runAll();
    assertThat(cluster.isr("t")).containsExactly(2);
    assertThat(cluster.elr("t")).isEmpty();
    assertThat(cluster.controller.uncleanElections()).isEqualTo(1);
  }

  @Test
  void a_topic_that_allows_unclean_elections_still_waits_for_active_replicas() {
    create(1, 2, 3);
    set("unclean.leader.election.enable", "true");
    cluster.restartUncleanly(1);
    cluster.report(2, "t", 1);
    assertThat(cluster.partition("t").hasLeader()).isFalse();
    cluster.restartUncleanly(3);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void among_equal_logs_the_last_resort_election_prefers_a_writable_one() {
    create(1, 2, 3);
    List.of(1, 2, 3).forEach(id -> cluster.restartUncleanly(id));
    List.of(1, 2, 3).forEach(cluster::sendHeartbeat);
    int epoch = cluster.partition("t").leaderEpoch;
    report(1, epoch, ReplicaReport.Status.READ_ONLY);
    report(2, epoch, ReplicaReport.Status.ONLINE);
    report(3, epoch, ReplicaReport.Status.ONLINE);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void a_qualified_member_that_is_unhealthy_comes_after_a_healthy_one() {
    create(1, 2, 3);
    cluster.restartUncleanly(1);
    int epoch = cluster.partition("t").leaderEpoch;
    report(2, epoch, ReplicaReport.Status.READ_ONLY);
    report(3, epoch, ReplicaReport.Status.ONLINE);
    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(cluster.controller.uncleanElections()).isZero();
  }

  private Errors reassign(@Nullable List<Integer> replicas) {

    CapturedReply<AlterPartitionReassignmentsResponseData> answer = new CapturedReply<>();
    cluster.controller.alterPartitionReassignments(
        AdminRequests.reassign("t", 0, replicas), answer);
    cluster.data.runAll();
    return Errors.forCode(answer.get().responses().get(0).partitions().get(0).errorCode());
  }
}
