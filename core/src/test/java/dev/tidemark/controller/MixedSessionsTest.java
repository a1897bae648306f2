package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.controller.liveness.RegisteredSession;
import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.protocol.field.SessionTimeoutField;
import java.util.Map;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Controllers and brokers whose session timeouts differ. An empty value means that the config is
 * not set.
 */
class MixedSessionsTest {
  private static final long SLACK_MS = 400;

  private final ControlledCluster cluster = ControlledCluster.of(2);

  private static BrokerControlConfig controller(String sessionMs) {
    return BrokerConfig.parse(
            sessionMs == null
                ? Map.of("listeners", "PLAINTEXT://:1,C://:2", "controller.listener.names", "C")
                : Map.of(
                    "listeners",
                    "PLAINTEXT://:1,C://:2",
                    "controller.listener.names",
                    "C",
                    "broker.session.timeout.ms",
                    sessionMs))
        .cluster()
        .brokerControl("");
  }

  /** A 0.1.0 broker registers no session. */
  private void startLeader(Long registeredMs) {
    BrokerRegistrationRequestData request = cluster.registrationAfterCleanShutdown(1);
    if (registeredMs != null) {
      RegisteredSession.put(request, registeredMs);
    }
    cluster.register(request).get();
    cluster.sendHeartbeat(1);
    cluster.create("t", 1, 2);
  }

  private void assertReplacedAfter(long silenceMs) {
    cluster.advance(silenceMs - SLACK_MS, 2);
    assertThat(cluster.partition("t").leader).isNotEqualTo(2);
    cluster.advance(SLACK_MS, 2);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    ",3000,3000",
    ",,9000",
    ",6000,6000",
    ",30000,9000",
    "30000,3000,30000",
    "4000,,4000"
  })
  void aBrokerReceivesTheSessionTimeoutAfterWhichItIsReplaced(
      String configured, Long registeredMs, long sessionMs) {
    cluster.failOver(controller(configured));
    startLeader(registeredMs);

    assertThat(SessionTimeoutField.shorter(cluster.sendHeartbeat(1), Long.MAX_VALUE))
        .isEqualTo(sessionMs);
    assertReplacedAfter(sessionMs);
  }

  @ParameterizedTest
  @CsvSource({",3000,3000", ",,9000", "3000,,9000", ",30000,30000"})
  void aNewControllerWaitsForTheLongestLeaseThatTheBrokerCanHold(
      String configured, Long registeredMs, long waitMs) {
    startLeader(registeredMs);

    cluster.failOver(controller(configured));

    assertReplacedAfter(waitMs);
  }

  @Test
  void aBrokerThatIsSlowToApplyAHandoverKeepsTheLongTimeout() {
    cluster.failOver(controller(null));
    startLeader(3_000L);
    var behind = cluster.heartbeat(1).setWantShutDown(true);

    for (int second = 0; second < 8; second++) {
      cluster.send(behind);
      cluster.advance(900, 2);
    }

    assertThat(cluster.partition("t").hasLeader()).isFalse();
    assertThat(cluster.broker(1).fenced()).isFalse();
  }
}
