package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.protocol.field.ElectionTargetField;
import dev.tidemark.protocol.field.SyncedTopicsField;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** KIP-966 with min.insync.replicas 2. */
class EligibleLeadersTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);

  @BeforeEach
  void create() {
    cluster.create("t", 1, 2, 3);
  }

  private int leader() {
    return cluster.partition("t").leader;
  }

  private List<Integer> lastKnown() {
    return Replicas.toList(cluster.partition("t").lastKnownElr);
  }

  /** Shuts a broker down cleanly, in one step. */
  private void stop(int id) {
    cluster.register(cluster.registrationAfterCleanShutdown(id)).get();
  }

  private void stopUncleanly(int id) {
    cluster.register(cluster.registrationAfterPowerLoss(id)).get();
  }

  private Errors electUncleanly() {
    return error(requestUncleanElection());
  }

  private static Errors error(CapturedReply<ElectLeadersResponseData> answer) {
    return Errors.forCode(result(answer).errorCode());
  }

  private static PartitionResult result(CapturedReply<ElectLeadersResponseData> answer) {
    return answer.get().replicaElectionResults().get(0).partitionResult().get(0);
  }

  private CapturedReply<ElectLeadersResponseData> requestUncleanElection() {
    return requestUncleanElection(-1);
  }

  private CapturedReply<ElectLeadersResponseData> requestUncleanElection(int target) {
    ElectLeadersRequestData request =
        new ElectLeadersRequestData().setElectionType((byte) 1).setTimeoutMs(60_000);
    if (target >= 0) {
      ElectionTargetField.put(request, target);
    }
    request.topicPartitions().add(new TopicPartitions().setTopic("t").setPartitions(List.of(0)));
    CapturedReply<ElectLeadersResponseData> answer = new CapturedReply<>();
    cluster.controller.electLeaders(request, answer);
    cluster.data.runAll();
    return answer;
  }

  @Test
  void a_replica_that_leaves_a_large_isr_is_not_eligible() {
    stop(3);

    assertThat(cluster.isr("t")).containsExactly(1, 2);
    assertThat(cluster.elr("t")).isEmpty();
  }

  @Test
  void a_replica_whose_removal_takes_the_isr_below_min_isr_stays_eligible() {
    stop(3);
    stop(2);

    assertThat(cluster.isr("t")).containsExactly(1);
    assertThat(cluster.elr("t")).containsExactly(2);
  }

  @Test
  void an_eligible_replica_leads_when_the_isr_is_empty() {
    stop(3);
    stop(2);
    stop(1);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    assertThat(cluster.isr("t")).isEmpty();
    assertThat(cluster.elr("t")).containsExactly(2, 1);

    cluster.sendHeartbeat(3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.sendHeartbeat(2);

    assertThat(leader()).isEqualTo(2);
    assertThat(cluster.isr("t")).containsExactly(2);
    assertThat(cluster.elr("t")).containsExactly(1);
    assertThat(cluster.partition("t").leaderRecoveryState).isEqualTo(LeaderRecoveryState.RECOVERED);
  }

  @Test
  void the_elr_is_cleared_once_the_isr_reaches_min_isr() {
    stop(3);
    stop(2);
    cluster.sendHeartbeat(3);
    cluster.setIsr("t", 1, 3);

    assertThat(cluster.elr("t")).isEmpty();
  }

  /**
   * After an outage, each broker that registers passes the leadership to one that is still down.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_last_leader_wins_among_diverged_logs_unless_its_disk_was_restored(boolean restored) {
    stopUncleanly(1);
    stopUncleanly(2);
    assertThat(leader()).isEqualTo(3);
    cluster.controller.onConnectionLost(3, cluster.broker(3).epoch());
    cluster
        .register(restored ? cluster.registration(3) : cluster.registrationAfterPowerLoss(3))
        .get();

    List<EpochStart> newer = List.of(new EpochStart(0, 0), new EpochStart(1, 5));
    cluster.report(1, "t", 9, newer);
    cluster.report(2, "t", 9, newer);
    cluster.report(3, "t", 7);
    assertThat(leader()).isEqualTo(restored ? ControlledCluster.NO_LEADER : 3);
    if (restored) {
      assertThat(electUncleanly()).isEqualTo(Errors.NONE);
      assertThat(leader()).isIn(1, 2);
    }
  }

  @Test
  void with_empty_isr_and_elr_all_logs_are_awaited_and_the_election_is_unclean() {
    electAfterAllLogsAreReported();
  }

  private void electAfterAllLogsAreReported() {
    stop(3);
    stop(2);
    stop(1);
    stopUncleanly(2);
    stopUncleanly(1);
    assertThat(cluster.isr("t")).isEmpty();
    assertThat(cluster.elr("t")).isEmpty();
    assertThat(lastKnown()).containsExactly(1);

    cluster.report(1, "t", 7);
    cluster.report(2, "t", 5);
    cluster.sendHeartbeat(3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.report(3, "t", 6);
    assertThat(cluster.controller.uncleanElections()).isEqualTo(1);

    assertThat(leader()).isEqualTo(1);
    assertThat(cluster.isr("t")).containsExactly(1);
    assertThat(lastKnown()).isEmpty();
    assertThat(cluster.partition("t").leaderRecoveryState)
        .isEqualTo(LeaderRecoveryState.RECOVERING);
  }

  @Test
  void a_recovered_leader_reports_its_recovery_with_its_next_isr_change() {
    electAfterAllLogsAreReported();

    assertThat(cluster.setIsr("t", 1, 2)).isEqualTo(Errors.NONE);

    assertThat(cluster.partition("t").leaderRecoveryState).isEqualTo(LeaderRecoveryState.RECOVERED);
  }

  @Test
  void an_unclean_leader_is_elected_only_if_the_topic_allows_it() {
    stop(3);
    stop(2);
    stop(1);
    cluster.sendHeartbeat(3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.setConfig(ConfigResource.Type.TOPIC, "t", "unclean.leader.election.enable", "true");

    assertThat(leader()).isEqualTo(3);
    assertThat(cluster.isr("t")).containsExactly(3);
    assertThat(cluster.elr("t")).isEmpty();
    assertThat(cluster.partition("t").leaderRecoveryState)
        .isEqualTo(LeaderRecoveryState.RECOVERING);
  }

  @Test
  void an_unclean_leader_is_elected_on_an_operators_request() {
    stop(3);
    stop(2);
    stop(1);
    CapturedReply<ElectLeadersResponseData> refused = requestUncleanElection();
    assertThat(error(refused)).isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);
    assertThat(result(refused).errorMessage())
        .isEqualTo(
            "t-0: none of its replicas, on brokers [1, 2, 3], is available. Start one of them");
    cluster.sendHeartbeat(3);

    assertThat(electUncleanly()).isEqualTo(Errors.NONE);
    assertThat(leader()).isEqualTo(3);
    assertThat(electUncleanly()).isEqualTo(Errors.ELECTION_NOT_NEEDED);
  }

  /**
   * A new controller does not know which brokers hold a lease, so it waits for all leases to
   * expire.
   */
  @Test
  void an_early_unclean_election_is_delayed_until_no_old_leader_can_serve() {
    stop(3);
    stop(2);
    stop(1);
    cluster.failOver();
    cluster.sendHeartbeat(3);

    CapturedReply<ElectLeadersResponseData> answer = requestUncleanElection();

    assertThat(answer.isDone()).isFalse();
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.advance(2 * ControlledCluster.SESSION_MS, 3);
    assertThat(leader()).isEqualTo(3);
    assertThat(cluster.partition("t").leaderRecoveryState)
        .isEqualTo(LeaderRecoveryState.RECOVERING);
    assertThat(error(answer)).isEqualTo(Errors.NONE);
  }

  @Test
  void an_early_unclean_election_is_rejected_if_there_is_no_candidate() {
    stop(3);
    stop(2);
    stop(1);
    cluster.failOver();

    assertThat(electUncleanly()).isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);
    cluster.advance(2 * ControlledCluster.SESSION_MS, 3);

    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
  }

  @Test
  void lowering_min_isr_clears_the_elr_in_the_same_batch() {
    stop(3);
    stop(2);
    assertThat(cluster.elr("t")).containsExactly(2);

    cluster.setConfig(ConfigResource.Type.TOPIC, "t", "min.insync.replicas", "1");

    assertThat(cluster.elr("t")).isEmpty();
    assertThat(cluster.log.batches.get(cluster.log.batches.size() - 1).records()).hasSize(2);
  }

  @Test
  void lowering_the_cluster_min_isr_clears_the_elr_of_topics_without_an_override() {
    cluster.create("own", 1, 2, 3);
    cluster.setConfig(ConfigResource.Type.TOPIC, "own", "min.insync.replicas", "2");
    stop(3);
    stop(2);

    cluster.setConfig(ConfigResource.Type.BROKER, "", "min.insync.replicas", "1");

    assertThat(cluster.elr("t")).isEmpty();
    assertThat(cluster.elr("own")).containsExactly(2);
  }

  @Test
  void raising_min_isr_keeps_the_elr() {
    stop(3);
    stop(2);

    cluster.setConfig(ConfigResource.Type.TOPIC, "t", "min.insync.replicas", "3");

    assertThat(cluster.elr("t")).containsExactly(2);
  }

  @Test
  void per_broker_min_isr_is_rejected() {
    assertThat(cluster.setConfig(ConfigResource.Type.BROKER, "1", "min.insync.replicas", "1"))
        .isEqualTo(Errors.INVALID_CONFIG);
  }

  @Test
  void min_isr_is_capped_at_the_number_of_replicas() {
    cluster.create("one", 2);
    assertThat(cluster.elr("one")).isEmpty();

    stop(2);
    assertThat(cluster.elr("one")).containsExactly(2);
    cluster.sendHeartbeat(2);
    assertThat(cluster.partition("one").leader).isEqualTo(2);
    assertThat(cluster.elr("one")).isEmpty();
  }

  @Test
  void without_the_feature_the_last_in_sync_replica_stays_in_the_isr() {
    UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
    request
        .featureUpdates()
        .add(
            new FeatureUpdateKey()
                .setFeature("eligible.leader.replicas.version")
                .setMaxVersionLevel((short) 0)
                .setUpgradeType((byte) 2));
    CapturedReply<UpdateFeaturesResponseData> answer = new CapturedReply<>();
    cluster.controller.updateFeatures(request, (short) 2, answer);
    assertThat(answer.get().errorCode()).isZero();

    stop(3);
    stop(2);
    stop(1);
    assertThat(cluster.isr("t")).containsExactly(1);
    assertThat(cluster.elr("t")).isEmpty();
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.sendHeartbeat(2);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.sendHeartbeat(1);
    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void a_last_leader_that_recovers_a_synced_topic_is_awaited_for_one_session() {
    stop(3);
    stop(2);
    stop(1);
    var request = cluster.registration(1);
    SyncedTopicsField.put(request, Set.of(cluster.topicId("t")));
    cluster.register(request).get();

    cluster.join(2);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.advance(ControlledCluster.SESSION_MS, 2);
    cluster.report(2, "t", 1);
    assertThat(leader()).isEqualTo(2);
  }

  @Test
  void a_named_candidate_must_be_active_and_waits_for_the_old_leader() {
    stop(3);
    stop(2);
    stop(1);
    cluster.failOver();
    cluster.sendHeartbeat(3);
    assertThat(error(requestUncleanElection(3))).isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);

    cluster.advance(2 * ControlledCluster.SESSION_MS, 3);
    assertThat(error(requestUncleanElection(2))).isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);
    assertThat(error(requestUncleanElection(9))).isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE);
    assertThat(error(requestUncleanElection(3))).isEqualTo(Errors.NONE);
    assertThat(leader()).isEqualTo(3);
  }
}
