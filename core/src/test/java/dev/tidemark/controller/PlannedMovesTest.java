package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.BrokerControlConfig;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Planned leader changes wait until the old leader cannot serve, so that two leaders never serve at
 * once.
 */
class PlannedMovesTest {
  private static final byte PREFERRED = 0;
  private static final byte UNCLEAN = 1;

  private final ControlledCluster cluster = ControlledCluster.of(3);

  /** Broker 2 leads, broker 1 is preferred and in sync. */
  @BeforeEach
  void moveLeadershipAway() {
    cluster.create("t", 1, 2, 3);
    cluster.join(1);
    assertThat(cluster.setIsr("t", 2, 3, 1)).isEqualTo(Errors.NONE);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  private CapturedReply<ElectLeadersResponseData> requestElection(byte type) {
    ElectLeadersRequestData request =
        new ElectLeadersRequestData().setElectionType(type).setTimeoutMs(20_000);
    request.topicPartitions().add(new TopicPartitions().setTopic("t").setPartitions(List.of(0)));
    CapturedReply<ElectLeadersResponseData> answer = new CapturedReply<>();
    cluster.controller.electLeaders(request, answer);
    cluster.data.runAll();
    return answer;
  }

  private static Errors error(CapturedReply<ElectLeadersResponseData> answer) {
    return Errors.forCode(
        answer.get().replicaElectionResults().get(0).partitionResult().get(0).errorCode());
  }

  private static String errorMessage(CapturedReply<ElectLeadersResponseData> answer) {
    return answer.get().replicaElectionResults().get(0).partitionResult().get(0).errorMessage();
  }

  private int leader() {
    return cluster.partition("t").leader;
  }

  @Test
  void a_partition_has_no_leader_until_the_old_one_acknowledges_the_change() {
    int epoch = cluster.partition("t").leaderEpoch;
    long before = cluster.lastOffset();

    CapturedReply<ElectLeadersResponseData> answer = requestElection(PREFERRED);
    assertThat(answer.isDone()).isFalse();
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.roundTrip(cluster.heartbeat(2).setCurrentMetadataOffset(before));
    cluster.sendHeartbeat(1);
    cluster.sendHeartbeat(3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.sendHeartbeat(2);
    assertThat(leader()).isEqualTo(1);
    assertThat(cluster.partition("t").leaderEpoch).isEqualTo(epoch + 2);
    assertThat(error(answer)).isEqualTo(Errors.NONE);
  }

  @Test
  void an_election_waits_for_the_lease_of_a_silent_old_leader() {
    requestElection(PREFERRED);

    cluster.advance(ControlledCluster.SESSION_MS - 600, 1, 3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.advance(1_000, 1, 3);

    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void a_new_incarnation_of_the_old_leader_proves_that_it_has_stopped() {
    requestElection(PREFERRED);

    cluster.restartUncleanly(2).get();

    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void the_failure_of_other_brokers_does_not_end_the_wait() {
    requestElection(PREFERRED);

    cluster.restartUncleanly(1).get();
    cluster.sendHeartbeat(1);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.sendHeartbeat(2);
    assertThat(leader()).isEqualTo(2);
  }

  @Test
  void not_even_an_unclean_election_ends_the_wait() {
    requestElection(PREFERRED);

    assertThat(requestElection(UNCLEAN).isDone()).isFalse();
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
  }

  private void assertPreferredElectionFails(String why) {
    CapturedReply<ElectLeadersResponseData> answer = requestElection(PREFERRED);
    assertThat(error(answer)).isEqualTo(Errors.PREFERRED_LEADER_NOT_AVAILABLE);
    assertThat(errorMessage(answer)).isEqualTo("t-0: " + why);
    assertThat(leader()).isEqualTo(2);
  }

  @Test
  void the_error_for_an_unavailable_preferred_leader_names_it_and_the_remedy() {
    assertThat(cluster.setIsr("t", 2, 3)).isEqualTo(Errors.NONE);
    assertPreferredElectionFails(
        "broker 1, the preferred leader, is not in sync; the ISR is [2, 3]. Elect again once it has caught up");

    Uuid folder = cluster.partition("t").directory(1);
    cluster.controller.onConnectionLost(1, cluster.broker(1).epoch());
    cluster.register(cluster.registration(1).setLogDirs(List.of(folder, new Uuid(1, 77)))).get();
    assertPreferredElectionFails(
        "broker 1, the preferred leader, is down or fenced. Start it, or check its log if it is running, and elect again once it is in sync");

    cluster.sendHeartbeat(1);
    cluster.create("other", 1, 2);
    cluster.roundTrip(cluster.heartbeat(1).setOfflineLogDirs(List.of(folder)));
    assertPreferredElectionFails(
        "the partition's log directory on broker 1, the preferred leader, is offline. Repair its disk, and elect again once it is in sync");

    cluster.roundTrip(cluster.heartbeat(1).setWantShutDown(true));
    assertPreferredElectionFails(
        "broker 1, the preferred leader, is shutting down. Elect again once it is back and in sync");
  }

  @Test
  void a_live_old_leader_that_does_not_apply_metadata_loses_its_lease() {
    long before = cluster.lastOffset();
    requestElection(PREFERRED);

    for (long ms = 0; ms < 2 * ControlledCluster.SESSION_MS + 2_000; ms += 500) {
      cluster.advance(500, 1, 3);
      cluster.send(cluster.heartbeat(2).setCurrentMetadataOffset(before));
      if (ms < ControlledCluster.SESSION_MS - 1_000) {
        assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
      }
    }

    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void a_new_controller_waits_for_the_old_leader_as_well() {
    requestElection(PREFERRED);
    cluster.failOver();

    cluster.send(cluster.heartbeat(2).setCurrentMetadataOffset(0));
    cluster.sendHeartbeat(1);
    cluster.sendHeartbeat(3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);

    cluster.sendHeartbeat(2);
    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void the_partitions_of_an_unregistered_live_leader_wait_for_its_lease_to_expire() {
    CapturedReply<Integer> answer = new CapturedReply<>();
    cluster.controller.unregisterBroker(2, answer);
    cluster.data.runAll();

    assertThat(answer.get()).isEqualTo(2);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.advance(ControlledCluster.SESSION_MS - 600, 1, 3);
    assertThat(leader()).isEqualTo(ControlledCluster.NO_LEADER);
    cluster.advance(1_500, 1, 3);
    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void a_preferred_replica_that_is_not_in_sync_does_not_lead() {
    cluster.setIsr("t", 2, 3);

    assertThat(error(requestElection(PREFERRED))).isEqualTo(Errors.PREFERRED_LEADER_NOT_AVAILABLE);
    assertThat(leader()).isEqualTo(2);
  }

  @Test
  void leadership_returns_to_the_preferred_replicas_automatically() {
    cluster.advance(300_000, 1, 2, 3);
    cluster.advance(1_000, 1, 2, 3);

    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void leadership_stays_if_auto_rebalancing_is_disabled() {
    cluster.failOver(new BrokerControlConfig("", 9_000, 9_000, true, false, 300_000, false));
    cluster.advance(400_000, 1, 2, 3);

    assertThat(leader()).isEqualTo(2);
  }

  @Test
  void an_election_that_could_not_be_written_is_retried() {
    requestElection(PREFERRED);
    cluster.log.failNext();
    cluster.sendHeartbeat(2);
    cluster.advance(2_000, 1, 2, 3);

    assertThat(leader()).isEqualTo(1);
  }

  @Test
  void the_response_is_sent_at_the_request_timeout() {
    long before = cluster.lastOffset();
    ElectLeadersRequestData request =
        new ElectLeadersRequestData().setElectionType(PREFERRED).setTimeoutMs(1_000);
    request.topicPartitions().add(new TopicPartitions().setTopic("t").setPartitions(List.of(0)));
    CapturedReply<ElectLeadersResponseData> answer = new CapturedReply<>();
    cluster.controller.electLeaders(request, answer);

    cluster.send(cluster.heartbeat(2).setCurrentMetadataOffset(before));
    cluster.control.advance(1_000);

    assertThat(error(answer)).isEqualTo(Errors.REQUEST_TIMED_OUT);
  }

  @Test
  void the_response_reports_a_controller_failover() {
    CapturedReply<ElectLeadersResponseData> answer = requestElection(PREFERRED);

    cluster.failOver();

    assertThat(error(answer)).isEqualTo(Errors.REQUEST_TIMED_OUT);
  }
}
