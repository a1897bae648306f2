package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.metadata.MetadataBootstrap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Test;

class BrokerRegistrationTest {
  private final ControlledCluster cluster = new ControlledCluster();

  private void assertRejected(BrokerRegistrationRequestData request, Errors error) {
    CapturedReply<Long> answer = cluster.register(request);
    assertThat(Errors.forException(answer.failure)).isEqualTo(error);
  }

  @Test
  void a_new_broker_is_fenced_and_its_epoch_is_the_offset_of_its_registration() {
    long offset = cluster.log.state().logEndOffset();

    long epoch = cluster.register(cluster.registration(1)).get();

    assertThat(epoch).isEqualTo(offset);
    assertThat(cluster.broker(1).fenced()).isTrue();
    assertThat(cluster.broker(1).epoch()).isEqualTo(offset);
  }

  @Test
  void a_broker_of_another_cluster_is_rejected() {
    assertRejected(cluster.registration(1).setClusterId("another"), Errors.INCONSISTENT_CLUSTER_ID);
  }

  @Test
  void a_repeated_registration_returns_the_same_epoch() {
    BrokerRegistrationRequestData request = cluster.registration(1);
    long first = cluster.register(request).get();
    int batches = cluster.log.batches.size();

    assertThat(cluster.register(request).get()).isEqualTo(first);
    assertThat(cluster.log.batches).hasSize(batches);
  }

  @Test
  void a_repeated_registration_does_not_revoke_the_lease() {
    BrokerRegistrationRequestData request = cluster.registration(1);
    cluster.register(request).get();
    cluster.sendHeartbeat(1);

    cluster.register(request).get();
    cluster.advance(ControlledCluster.SESSION_MS - 1_000);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void a_live_broker_keeps_its_id_against_one_with_other_log_dirs() {
    cluster.join(1);

    assertRejected(
        cluster.registration(1).setLogDirs(List.of(new Uuid(5, 5))),
        Errors.DUPLICATE_BROKER_REGISTRATION);
  }

  @Test
  void a_new_incarnation_on_the_same_log_dir_proves_the_old_one_dead() {
    cluster.join(1);
    long first = cluster.broker(1).epoch();

    long second = cluster.restartUncleanly(1).get();

    assertThat(second).isGreaterThan(first);
    assertThat(cluster.broker(1).fenced()).isTrue();
  }

  @Test
  void other_log_dirs_are_accepted_after_a_session_timeout() {
    cluster.join(1);
    cluster.advance(ControlledCluster.SESSION_MS);

    assertThat(cluster.register(cluster.registration(1).setLogDirs(List.of(new Uuid(5, 5)))).get())
        .isPositive();
  }

  @Test
  void log_dirs_are_validated() {
    cluster.join(2);
    assertRejected(cluster.registration(1).setLogDirs(List.of()), Errors.INVALID_REGISTRATION);
    assertRejected(
        cluster.registration(1).setLogDirs(List.of(Uuid.ZERO_UUID)), Errors.INVALID_REGISTRATION);
    Uuid one = new Uuid(5, 5);
    assertRejected(
        cluster.registration(1).setLogDirs(List.of(one, one)), Errors.INVALID_REGISTRATION);
    assertRejected(
        cluster.registration(1).setLogDirs(List.of(one, ControlledCluster.directoryId(2))),
        Errors.INVALID_REGISTRATION);
  }

  @Test
  void listeners_are_validated() {
    BrokerRegistrationRequestData none = cluster.registration(1);
    none.listeners().clear();
    assertRejected(none, Errors.INVALID_REGISTRATION);

    BrokerRegistrationRequestData port = cluster.registration(1);
    listener(port).setPort(0);
    assertRejected(port, Errors.INVALID_REGISTRATION);

    BrokerRegistrationRequestData protocol = cluster.registration(1);
    listener(protocol).setSecurityProtocol((short) 77);
    assertRejected(protocol, Errors.INVALID_REGISTRATION);
  }

  private static BrokerRegistrationRequestData.Listener listener(
      BrokerRegistrationRequestData request) {
    return Objects.requireNonNull(request.listeners().find("PLAINTEXT"));
  }

  @Test
  void a_broker_must_support_the_finalized_features() {
    BrokerRegistrationRequestData old = cluster.registration(1);
    Objects.requireNonNull(old.features().find("metadata.version"))
        .setMaxSupportedVersion((short) 7);
    assertRejected(old, Errors.UNSUPPORTED_VERSION);

    BrokerRegistrationRequestData kafkas = cluster.registration(1);
    kafkas
        .features()
        .remove(Objects.requireNonNull(kafkas.features().find(MetadataBootstrap.TIDEMARK_FEATURE)));
    assertRejected(kafkas, Errors.UNSUPPORTED_VERSION);
  }

  @Test
  void a_broker_without_an_incarnation_id_is_rejected() {
    assertRejected(
        cluster.registration(1).setIncarnationId(Uuid.ZERO_UUID), Errors.INVALID_REGISTRATION);
  }

  @Test
  void after_a_clean_shutdown_a_broker_stays_eligible_to_lead() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);

    cluster.register(cluster.registrationAfterCleanShutdown(1)).get();

    assertThat(cluster.partition("t").leader).isEqualTo(2);
    assertThat(cluster.isr("t")).containsExactly(2);
    assertThat(cluster.elr("t")).containsExactly(1);
  }

  @Test
  void after_an_unclean_shutdown_a_broker_is_in_no_isr_or_elr() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);
    cluster.register(cluster.registrationAfterCleanShutdown(1)).get();
    assertThat(cluster.elr("t")).containsExactly(1);

    cluster.restartUncleanly(1).get();

    assertThat(cluster.elr("t")).isEmpty();
    assertThat(cluster.isr("t")).containsExactly(2);
  }

  @Test
  void a_new_incarnation_moves_leaderships_at_once_because_the_old_one_is_dead() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);
    int epoch = cluster.partition("t").leaderEpoch;

    cluster.restartUncleanly(1).get();

    assertThat(cluster.partition("t").leader).isEqualTo(2);
    assertThat(cluster.partition("t").leaderEpoch).isEqualTo(epoch + 1);
  }

  @Test
  void a_broker_that_rejoins_after_being_unregistered_is_not_in_the_elr() {
    cluster.join(1);
    cluster.join(2);
    cluster.create("t", 1, 2);
    cluster.advance(ControlledCluster.SESSION_MS, 1);
    assertThat(cluster.elr("t")).containsExactly(2);
    CapturedReply<Integer> gone = new CapturedReply<>();
    cluster.controller.unregisterBroker(2, gone);
    cluster.data.runAll();

    cluster.join(2);

    assertThat(gone.get()).isEqualTo(2);
    assertThat(cluster.elr("t")).isEmpty();
    assertThat(Replicas.toList(cluster.partition("t").isr)).containsExactly(1);
  }

  /**
   * A standalone broker sends no heartbeats, so it would not register again until its next start.
   */
  @Test
  void the_broker_of_a_standalone_node_cannot_be_unregistered() {
    BrokerIncarnation lone =
        new BrokerIncarnation(
            9,
            new Uuid(9, 1),
            List.of(new BrokerIncarnation.Listener("PLAINTEXT", "host9", 9092, (short) 0)),
            Optional.empty(),
            List.of(new Uuid(9, 2)));
    CapturedReply<Long> epoch = new CapturedReply<>();
    cluster.failOver(ControlledCluster.STANDALONE);
    cluster.controller.registerBroker(lone.registration(ControlledCluster.CLUSTER_ID, -1), epoch);
    cluster.data.runAll();
    assertThat(epoch.get()).isNotNegative();
    CapturedReply<Integer> gone = new CapturedReply<>();

    cluster.controller.unregisterBroker(9, gone);
    cluster.data.runAll();

    assertThat(Errors.forException(gone.failure)).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(cluster.broker(9).fenced()).isFalse();
  }
}
