package dev.tidemark.controller;

import static dev.tidemark.controller.ControlledCluster.SESSION_MS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.DefaultReplicationFactor;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.ReplacedDirectories;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Which newcomer gets the id of broker 1. All of them have its directory id. */
class SuccessionTest {
  private final ControlledCluster cluster = ControlledCluster.of(2);

  private Errors register(BrokerRegistrationRequestData request) {
    Throwable failure = cluster.register(request).failure;
    return failure == null ? Errors.NONE : Errors.forException(failure);
  }

  private static BrokerRegistrationRequestData elsewhere(BrokerRegistrationRequestData request) {
    request.listeners().forEach(listener -> listener.setHost("elsewhere"));
    return request;
  }

  @Test
  void aRestartAtTheSameAddressWaitsForNothing() {
    assertThat(register(cluster.registrationAfterCleanShutdown(1))).isEqualTo(Errors.NONE);
    cluster.sendHeartbeat(1);
    assertThat(register(cluster.registrationAfterPowerLoss(1))).isEqualTo(Errors.NONE);
  }

  @Test
  void anotherAddressWaitsForTheLeaseAlsoAfterAFailover() {
    var moved = elsewhere(cluster.registrationAfterCleanShutdown(1));
    cluster.controller.onConnectionLost(1, cluster.broker(1).epoch());
    assertThat(register(moved)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    cluster.failOver();
    cluster.advance(SESSION_MS - 1_000, 2);
    assertThat(register(moved)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    cluster.advance(1_000, 2);
    assertThat(register(moved)).isEqualTo(Errors.NONE);
  }

  @Test
  void anotherAddressDoesNotWaitAfterAControlledShutdown() {
    for (int round = 0; round < 3; round++) {
      cluster.roundTrip(cluster.heartbeat(1).setWantShutDown(true));
      cluster.sendHeartbeat(2);
    }
    assertThat(cluster.broker(1).fenced()).isTrue();
    cluster.failOver();
    assertThat(register(elsewhere(cluster.registrationAfterCleanShutdown(1))))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void onlyAHeartbeatThatIsNewerThanTheNewcomerProvesACopy() {
    var delayed = cluster.heartbeat(1);
    var copy = cluster.registration(1);
    assertThat(register(copy)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    cluster.roundTrip(delayed);
    assertThat(register(copy)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    cluster.sendHeartbeat(1);
    assertThat(register(copy)).isEqualTo(Errors.FENCED_INSTANCE_ID);
  }

  @Test
  void aBrokerThatStillOpensItsLogsKeepsItsId() {
    cluster.restartUncleanly(1).get();
    cluster.roundTrip(cluster.heartbeat(1).setWantFence(true));
    assertThat(register(elsewhere(cluster.registration(1))))
        .isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
  }

  @Test
  void aBrokerKeepsItsIdUntilItsFirstHeartbeatIsDue() {
    cluster.restartUncleanly(1).get();
    var copy = elsewhere(cluster.registration(1));
    assertThat(register(copy)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    cluster.advance(SESSION_MS, 2);
    assertThat(register(copy)).isEqualTo(Errors.NONE);
  }

  @Test
  void anotherAddressDoesNotWaitForABrokerThatWasStoppedWhileItOpenedItsLogs() {
    cluster.restartUncleanly(1).get();
    cluster.roundTrip(cluster.heartbeat(1).setWantFence(true));
    cluster.roundTrip(cluster.heartbeat(1).setWantFence(true).setWantShutDown(true));
    assertThat(register(elsewhere(cluster.registrationAfterCleanShutdown(1))))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void theOriginalGetsItsIdBackFromASnapshotThatPassedForAReboot() {
    var original = cluster.registrationAfterCleanShutdown(1);
    var snapshot = cluster.registrationAfterPowerLoss(1);
    snapshot.setPreviousBrokerEpoch(cluster.register(snapshot).get());
    assertThat(register(original)).isEqualTo(Errors.NONE);
    cluster.sendHeartbeat(1);
    var again = cluster.registration(1).setPreviousBrokerEpoch(snapshot.previousBrokerEpoch());
    assertThat(register(again)).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
  }

  @Test
  void aReplacedDiskIsRejectedWhileNobodyHasTheId() {
    cluster.advance(SESSION_MS, 2);
    String directory = ControlledCluster.directoryId(1).toString();
    cluster.setConfig(ConfigResource.Type.BROKER, "", ReplacedDirectories.key(1), directory);
    cluster.failOver();
    assertThat(register(cluster.registrationAfterCleanShutdown(1)))
        .isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
  }

  @Test
  void aReplacedDiskStaysOutWhenAlterConfigsReplacesTheClustersConfigs() {
    String directory = ControlledCluster.directoryId(1).toString();
    cluster.setConfig(ConfigResource.Type.BROKER, "", ReplacedDirectories.key(1), directory);
    var resource =
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("");
    resource
        .configs()
        .add(
            new AlterConfigsRequestData.AlterableConfig()
                .setName("min.insync.replicas")
                .setValue("1"));
    var request = new AlterConfigsRequestData();
    request.resources().add(resource);
    var reply = new CapturedReply<AlterConfigsResponseData>();
    cluster.controller.alterConfigs(request, reply);
    cluster.sendHeartbeat(2);
    assertThat(reply.get().responses().get(0).errorCode()).isZero();
    assertThat(register(cluster.registrationAfterCleanShutdown(1)))
        .isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
  }

  @Test
  void aRetiredBrokerDoesNotRaiseTheDefaultReplicationFactor() {
    cluster.setConfig(ConfigResource.Type.BROKER, "1", CordonedBrokers.KEY, CordonedBrokers.ALL);
    assertThat(DefaultReplicationFactor.of(cluster.view.image())).isEqualTo(2);
    cluster.setConfig(ConfigResource.Type.BROKER, "1", MoveKeys.RETIRED, "true");
    assertThat(DefaultReplicationFactor.of(cluster.view.image())).isOne();
  }
}
