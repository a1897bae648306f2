package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class BrokerHeartbeatTest {
  private final ControlledCluster cluster = new ControlledCluster();

  private static Errors error(BrokerHeartbeatResponseData answer) {
    return Errors.forCode(answer.errorCode());
  }

  @Test
  void a_broker_is_unfenced_once_it_has_applied_its_own_registration() {
    long epoch = cluster.restartUncleanly(1).get();

    BrokerHeartbeatResponseData early =
        cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(epoch - 1));
    assertThat(early.isFenced()).isTrue();
    assertThat(early.isCaughtUp()).isFalse();

    BrokerHeartbeatResponseData caughtUp =
        cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(epoch));
    assertThat(caughtUp.isFenced()).isFalse();
    assertThat(caughtUp.isCaughtUp()).isTrue();
    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void a_broker_that_is_not_ready_stays_fenced() {
    cluster.restartUncleanly(1).get();

    assertThat(cluster.roundTrip(cluster.heartbeat(1).setWantFence(true)).isFenced()).isTrue();
  }

  @Test
  void a_late_want_fence_heartbeat_does_not_prove_that_the_broker_stopped_serving() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);

    BrokerHeartbeatResponseData answer = cluster.roundTrip(cluster.heartbeat(1).setWantFence(true));

    assertThat(answer.isFenced()).isTrue();
    assertThat(cluster.partition("t").leader).isEqualTo(-1);
    for (int i = 0; i < 9; i++) { // until its lease expires
      cluster.control.advance(1_000);
      cluster.control.runAll();
      cluster.sendHeartbeat(2);
    }
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void a_stale_broker_epoch_and_an_unknown_broker_get_errors() {
    cluster.join(1);
    BrokerHeartbeatRequestData old = cluster.heartbeat(1);
    cluster.join(1);

    assertThat(error(cluster.roundTrip(old))).isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(error(cluster.sendHeartbeat(7))).isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
  }

  @Test
  void a_heartbeat_response_waits_for_a_record_appended_after_its_arrival() {
    cluster.join(1);
    cluster.log.hold();
    cluster.controller.unregisterBroker(
        1, new CapturedReply<>()); // in flight when the heartbeat arrives
    CapturedReply<BrokerHeartbeatResponseData> answer = cluster.send(cluster.heartbeat(1));

    cluster.log.releaseOne();
    assertThat(answer.isDone()).isTrue(); // an error, which grants no lease
    assertThat(error(ControlledCluster.response(answer)))
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
  }

  @Test
  void a_record_that_was_already_in_flight_does_not_acknowledge_a_heartbeat() {
    cluster.join(1);
    cluster.join(2);
    cluster.log.hold();
    cluster.controller.unregisterBroker(2, new CapturedReply<>());
    CapturedReply<BrokerHeartbeatResponseData> answer = cluster.send(cluster.heartbeat(1));

    cluster.log.releaseOne();
    assertThat(answer.isDone()).isFalse();
    cluster.control.advance(ClusterControl.ACK_TICK_MS);
    assertThat(answer.isDone()).isFalse();
    cluster.log.releaseOne();
    assertThat(answer.get().isFenced()).isFalse();
  }

  @Test
  void one_record_serves_all_heartbeats_of_a_tick() {
    cluster.join(1);
    cluster.join(2);
    int batches = cluster.log.batches.size();

    CapturedReply<BrokerHeartbeatResponseData> one = cluster.send(cluster.heartbeat(1));
    CapturedReply<BrokerHeartbeatResponseData> two = cluster.send(cluster.heartbeat(2));
    cluster.control.advance(ClusterControl.ACK_TICK_MS);

    assertThat(one.isDone()).isTrue();
    assertThat(two.isDone()).isTrue();
    assertThat(cluster.log.batches).hasSize(batches + 1);
  }

  /** Completes a heartbeat of this broker, then waits one heartbeat interval. */
  private void heartbeatAndWait(int brokerId) {
    cluster.sendHeartbeat(brokerId);
    cluster.control.advance(2_000);
  }

  private boolean respondsWithin(BrokerHeartbeatRequestData request, long ms) {
    CapturedReply<BrokerHeartbeatResponseData> answer = cluster.send(request);
    cluster.control.advance(ms);
    return answer.isDone();
  }

  @Test
  void brokers_with_enough_lease_left_wait_for_each_other_and_share_one_record() {
    cluster.join(1);
    cluster.join(2);
    heartbeatAndWait(1);
    heartbeatAndWait(2);
    cluster.sendHeartbeat(1);
    cluster.sendHeartbeat(2);
    cluster.control.advance(2_000);
    int batches = cluster.log.batches.size();

    CapturedReply<BrokerHeartbeatResponseData> one = cluster.send(cluster.heartbeat(1));
    cluster.control.advance(ClusterControl.MAX_ACK_DELAY_MS - 1);
    assertThat(one.isDone()).isFalse();
    CapturedReply<BrokerHeartbeatResponseData> two = cluster.send(cluster.heartbeat(2));
    cluster.control.advance(1);

    assertThat(one.isDone()).isTrue();
    assertThat(two.isDone()).isTrue();
    assertThat(cluster.log.batches).hasSize(batches + 1);
  }

  @Test
  void a_delayed_heartbeat_is_acknowledged_together_with_an_urgent_one() {
    cluster.join(1);
    cluster.join(2);
    heartbeatAndWait(1);
    CapturedReply<BrokerHeartbeatResponseData> patient = cluster.send(cluster.heartbeat(1));
    cluster.sendHeartbeat(2);
    CapturedReply<BrokerHeartbeatResponseData> hasty = cluster.send(cluster.heartbeat(2));
    cluster.control.advance(ClusterControl.ACK_TICK_MS);

    assertThat(hasty.isDone()).isTrue();
    assertThat(patient.isDone()).isTrue();
  }

  @Test
  void the_first_heartbeat_under_a_new_controller_does_not_wait_for_others() {
    cluster.join(1);
    heartbeatAndWait(1);
    cluster.failOver();

    assertThat(respondsWithin(cluster.heartbeat(1), ClusterControl.ACK_TICK_MS)).isTrue();
  }

  @Test
  void a_broker_that_may_have_lost_its_lease_does_not_wait_for_others() {
    cluster.join(1);
    heartbeatAndWait(1);
    cluster.control.advance(3_000); // half its lease has elapsed
    assertThat(respondsWithin(cluster.heartbeat(1), ClusterControl.ACK_TICK_MS)).isTrue();

    heartbeatAndWait(1);
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    assertThat(respondsWithin(cluster.heartbeat(1), ClusterControl.ACK_TICK_MS)).isTrue();

    cluster.sendHeartbeat(1);
    cluster.control.advance(500); // a broker heartbeats at once after losing the controller
    assertThat(respondsWithin(cluster.heartbeat(1), ClusterControl.ACK_TICK_MS)).isTrue();
  }

  @Test
  void a_stopping_fenced_or_lagging_broker_does_not_wait_for_others() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);
    heartbeatAndWait(1);
    long behind = cluster.lastOffset() - 1;
    assertThat(
            respondsWithin(
                cluster.heartbeat(1).setCurrentMetadataOffset(behind), ClusterControl.ACK_TICK_MS))
        .isTrue();

    heartbeatAndWait(1);
    cluster.send(
        cluster
            .heartbeat(1)
            .setWantShutDown(true)); // starts the shutdown, with a record of its own
    cluster.control.advance(2_000);
    assertThat(
            respondsWithin(
                cluster.heartbeat(1).setWantShutDown(true).setCurrentMetadataOffset(behind),
                ClusterControl.ACK_TICK_MS))
        .isTrue();

    heartbeatAndWait(2);
    cluster.roundTrip(cluster.heartbeat(2).setWantFence(true));
    cluster.control.advance(2_000);
    assertThat(respondsWithin(cluster.heartbeat(2).setWantFence(true), ClusterControl.ACK_TICK_MS))
        .isTrue();
  }

  @Test
  void a_controller_that_cannot_append_grants_no_lease() {
    cluster.join(1);
    CapturedReply<BrokerHeartbeatResponseData> answer = cluster.send(cluster.heartbeat(1));
    cluster.log.failNext();
    cluster.control.advance(ClusterControl.ACK_TICK_MS);
    assertThat(answer.isDone()).isFalse();

    cluster.control.advance(ClusterControl.ACK_TICK_MS);
    assertThat(answer.get().isFenced()).isFalse();
  }

  @Test
  void a_response_reflects_changes_made_while_it_waited() {
    cluster.join(1);
    BrokerRegistrationRequestData next = cluster.registrationAfterCleanShutdown(1);
    CapturedReply<BrokerHeartbeatResponseData> answer = cluster.send(cluster.heartbeat(1));

    cluster.register(next).get();
    cluster.control.advance(ClusterControl.ACK_TICK_MS);

    assertThat(error(ControlledCluster.response(answer))).isEqualTo(Errors.STALE_BROKER_EPOCH);
  }

  @Test
  void nothing_is_written_while_there_is_no_heartbeat() {
    cluster.join(1);
    cluster.roundTrip(cluster.heartbeat(1).setWantFence(true));
    int batches = cluster.log.batches.size();

    cluster.control.advance(1_000_000);

    assertThat(cluster.log.batches).hasSize(batches);
  }

  @Test
  void replicas_in_a_failed_log_dir_leave_the_isr() {
    Uuid second = new Uuid(44, 44);
    BrokerRegistrationRequestData request = cluster.registration(1);
    request.setLogDirs(List.of(ControlledCluster.directoryId(1), second));
    cluster.register(request).get();
    cluster.sendHeartbeat(1);
    cluster.join(2);
    cluster.create("t", List.of(List.of(1, 2), List.of(1, 2)));
    int inSecond = cluster.partition("t", 0).directory(1).equals(second) ? 0 : 1;

    cluster.roundTrip(cluster.heartbeat(1).setOfflineLogDirs(List.of(second)));
    cluster.sendHeartbeat(1); // acknowledges that it has lost the leadership

    assertThat(cluster.broker(1).directories()).containsExactly(ControlledCluster.directoryId(1));
    assertThat(cluster.partition("t", inSecond).leader).isEqualTo(2);
    assertThat(cluster.partition("t", 1 - inSecond).leader).isEqualTo(1);
  }

  @Test
  void a_broker_without_an_online_log_dir_stays_fenced() {
    cluster.join(1);
    BrokerHeartbeatRequestData request =
        cluster.heartbeat(1).setOfflineLogDirs(List.of(ControlledCluster.directoryId(1)));

    assertThat(cluster.roundTrip(request).isFenced()).isTrue();
    assertThat(
            cluster
                .roundTrip(request.duplicate().setCurrentMetadataOffset(cluster.lastOffset()))
                .isFenced())
        .isTrue();
  }
}
