package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A sole controller tells its own trouble from the silence of a broker. */
class ControllerPausesTest {
  private final WatchedCluster watched;
  private final ClusterNode controller;

  ControllerPausesTest() throws IOException {
    watched = WatchedCluster.withOneVoter(1);
    controller = watched.active();
  }

  @ParameterizedTest
  @ValueSource(ints = {3_500, 20_000})
  void aPausedControllerFencesOnlyTheBrokerThatStaysSilent(int pauseMs) {
    controller.machine().freeze();
    watched.cluster.node(3).machine().freeze();
    watched.runForMs(pauseMs);
    controller.machine().wake();
    watched.runForMs(3_100);

    assertThat(watched.fenced).containsExactly(3);
  }

  @Test
  void aControllerThatReadsNoRequestsForTwoSessionsFencesNobody() {
    controller.dataShards().forEach(shard -> shard.stall(true));
    watched.runForMs(6_000);
    controller.dataShards().forEach(shard -> shard.stall(false));
    watched.runForMs(5_000);

    assertThat(watched.fenced).isEmpty();
  }

  @Test
  void aSilentMajorityIsFencedAfterKafkasSessionTimeout() {
    watched.cluster.node(1).machine().freeze();
    watched.cluster.node(2).machine().freeze();

    assertThat(watched.msUntil(() -> watched.fenced.size() == 2)).isBetween(8_000L, 9_050L);
  }

  @Test
  void oneSilentBrokerIsReplacedAfterOneSession() {
    ClusterNode frozen = watched.cluster.node(1);
    frozen.machine().freeze();

    assertThat(watched.msUntilReplaced(frozen)).isLessThan(3_050);
  }
}
