package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Garbage collections and the syncs of a saturated disk depose no controller. */
class PausedQuorumTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void followersThatPauseTogetherKeepTheirLeader(int seed) throws IOException {
    WatchedCluster watched = new WatchedCluster(seed, true);
    int epoch = watched.quorumEpoch();

    pause(watched, watched.voters().stream().filter(one -> !one.leadsQuorum()).toList(), 1_100);

    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void votersOnOneMachineSurviveItsPause(int seed) throws IOException {
    WatchedCluster watched = new WatchedCluster(seed, false);
    int epoch = watched.quorumEpoch();

    pause(watched, watched.voters(), 2_500);

    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
    assertThat(watched.fenced).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void aLeaderSurvivesCollectionsThatGrowWithItsHeap(int seed) throws IOException {
    WatchedCluster watched = new WatchedCluster(seed, false);
    int epoch = watched.quorumEpoch();

    for (int pauseMs : List.of(500, 1_000, 1_500, 1_500)) {
      pause(watched, List.of(watched.active()), pauseMs);
      watched.runForMs(20_000);
    }

    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
    assertThat(watched.fenced).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void aLeaderSurvivesItsDiskGettingSaturated(int seed) throws IOException {
    WatchedCluster watched = new WatchedCluster(seed, true);
    int epoch = watched.quorumEpoch();
    ClusterNode leader = watched.active();

    for (int syncMs : List.of(400, 1_000, 0, 2_500, 0)) {
      watched.setSyncMs(List.of(leader), syncMs);
      watched.runForMs(5_000);
    }

    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
    assertThat(watched.fenced).isEmpty();
  }

  @Test
  void aLeaderThatHasPausedBeforeIsStillReplacedWhenItFreezes() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    pause(watched, watched.voters(), 2_500);

    watched.active().machine().freeze();

    assertThat(watched.msUntilNextController()).isLessThan(6_000);
  }

  @Test
  void aPausedFollowerDoesNotWaitLongerForAFrozenLeader() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    pause(watched, watched.voters().stream().filter(one -> !one.leadsQuorum()).toList(), 1_400);

    watched.active().machine().freeze();

    assertThat(watched.msUntilNextController()).isLessThan(2_000);
  }

  @Test
  void pausesDoNotDelayTheReplacementOfAKilledLeader() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, Collections.nCopies(5, "broker,controller"));
    watched.voters().stream().filter(one -> !one.leadsQuorum()).findFirst().orElseThrow().kill();
    watched.runForMs(2_000);
    pause(watched, watched.voters().stream().filter(ClusterNode::isRunning).toList(), 1_400);
    ClusterNode lost = watched.active();

    lost.kill();

    assertThat(watched.msUntil(() -> watched.fenced.contains(lost.id()))).isLessThan(600);
  }

  @Test
  void anElectionTimeoutThatEqualsTheFetchTimeoutChangesNothing() throws IOException {
    Map<String, String> configs = new HashMap<>(ClusterNode.SHIPPED_TIMEOUTS);
    configs.put("controller.quorum.election.timeout.ms", "1000");
    var watched = new WatchedCluster(1, Collections.nCopies(3, "broker,controller"), configs);
    int epoch = watched.quorumEpoch();

    List.of(600, 1_500).forEach(pauseMs -> pause(watched, List.of(watched.active()), pauseMs));

    assertThat(watched.quorumEpoch()).isEqualTo(epoch);
  }

  private static void pause(WatchedCluster watched, List<ClusterNode> nodes, int pauseMs) {
    nodes.forEach(node -> node.machine().freeze());
    watched.runForMs(pauseMs);
    nodes.forEach(node -> node.machine().wake());
    watched.runForMs(3_000);
  }
}
