package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.liveness.RegisteredSession;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.junit.jupiter.api.Test;

/** No successor is elected while the old leader holds a lease or can renew it. */
class LeaseOverlapTest {
  private final ControlledCluster cluster = ControlledCluster.of(2);

  @Test
  void aHeartbeatThatOvertakesTheFencingKeepsTheSuccessorWaiting() {
    cluster.create("t", 1, 2);
    BrokerHeartbeatRequestData unaware = cluster.heartbeat(1);
    cluster.roundTrip(unaware);
    cluster.advance(1_000, 2);
    cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(0).setWantShutDown(true));
    cluster.advance(8_000, 2);
    assertThat(cluster.partition("t").hasLeader()).isFalse();

    cluster.log.hold();
    cluster.trySetConfig(ConfigResource.Type.TOPIC, "t", "retention.ms", "1000");
    cluster.control.advance(1_500);
    CapturedReply<BrokerHeartbeatResponseData> renewal = cluster.send(unaware);
    cluster.log.releaseAll();
    cluster.advance(200, 2);

    assertThat(!renewal.get().isFenced() && cluster.partition("t").leader == 2)
        .as("broker 1 has a lease while broker 2 leads")
        .isFalse();
    cluster.advance(2 * ControlledCluster.SESSION_MS, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void twoLateRequestsToBeFencedDoNotEndALease() {
    BrokerHeartbeatRequestData late = cluster.heartbeat(1).setWantFence(true);
    cluster.create("t", 1, 2);

    cluster.roundTrip(late);
    cluster.roundTrip(late);

    assertThat(cluster.partition("t").hasLeader()).isFalse();
  }

  @Test
  void aNewControllerWaitsForALeaseThatIsLongerThanItsOwnSession() {
    BrokerRegistrationRequestData request = cluster.registrationAfterCleanShutdown(1);
    RegisteredSession.put(request, 30_000);
    cluster.register(request).get();
    cluster.sendHeartbeat(1);
    cluster.create("t", 1, 2);

    cluster.failOver();
    cluster.advance(29_000, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(1);

    cluster.advance(1_500, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }
}
