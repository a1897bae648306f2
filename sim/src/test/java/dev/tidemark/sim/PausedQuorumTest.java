package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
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

    for (int pauseMs : List.of(450, 650, 900, 1_300, 1_300)) {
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

  private static void pause(WatchedCluster watched, List<ClusterNode> nodes, int pauseMs) {
    nodes.forEach(node -> node.machine().freeze());
    watched.runForMs(pauseMs);
    nodes.forEach(node -> node.machine().wake());
    watched.runForMs(3_000);
  }
}
