package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The quorum keeps a leader under any delay, and its delays get no healthy broker fenced. */
class SlowQuorumTest {
  private static final int SEEDS = Integer.getInteger("tidemark.failover.seeds", 2);

  @ParameterizedTest
  @CsvSource({
    "100,true,10000",
    "100,false,10000",
    "800,true,30000",
    "800,false,30000",
    "3000,false,120000"
  })
  void votersWithSlowDisksReplaceTheirLeader(int syncMs, boolean votersApart, long limitMs)
      throws IOException {
    for (int seed = 1; seed <= SEEDS; seed++) {
      WatchedCluster watched = new WatchedCluster(seed, votersApart);
      watched.setSyncMs(watched.voters(), syncMs);
      watched.runForMs(60L * syncMs);
      assertStable(watched);
      assertThat(watched.fenced).isEmpty();
      ClusterNode lost = watched.active();

      if (seed % 2 == 0 && votersApart) {
        lost.stop();
      } else {
        lost.kill();
      }

      assertThat(watched.msUntilNextController()).isLessThan(limitMs);
      assertStable(watched);
      var _ = watched.msUntilReplaced(lost);
      assertThat(watched.fenced).isSubsetOf(lost.id());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {250, 1_500})
  void distantVotersReplaceTheirLeader(int oneWayMs) throws IOException {
    for (int seed = 1; seed <= SEEDS; seed++) {
      WatchedCluster watched = new WatchedCluster(seed, true);
      for (ClusterNode from : watched.voters()) {
        for (ClusterNode to : watched.voters()) {
          watched.cluster.network.distance(from.host(), to.host(), oneWayMs);
        }
      }
      watched.active().kill();

      assertThat(watched.msUntilNextController()).isLessThan(100L * oneWayMs);
      assertStable(watched);
      assertThat(watched.fenced).isEmpty();
    }
  }

  @Test
  void aBrokerStartsWhileCommitsTakeLongerThanASession() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    ClusterNode broker = watched.cluster.node(1);
    broker.kill();
    watched.runForMs(1_000);
    watched.setSyncMs(watched.voters(), 3_000);
    watched.runForMs(90_000);

    broker.start();

    assertThat(watched.msUntil(broker::isReady)).isLessThan(120_000);
    assertThat(watched.fenced).containsExactly(1);
  }

  @Test
  void failoversAreFastAgainOnceTheDisksAre() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    watched.setSyncMs(watched.voters(), 1_500);
    watched.runForMs(40_000);
    watched.setSyncMs(watched.voters(), 0);
    watched.runForMs(15_000);

    watched.active().machine().freeze();

    assertThat(watched.msUntilNextController()).isLessThan(2_500);
  }

  @Test
  void aLeaderWhoseDiskAloneIsSlowIsReplaced() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);

    watched.setSyncMs(List.of(watched.active()), 3_000);

    assertThat(watched.msUntilNextController()).isLessThan(3_000);
    assertStable(watched);
    assertThat(watched.fenced).isEmpty();
  }

  @Test
  void aKilledActiveControllerLosesItsPartitionsWithoutAFetchTimeout() throws IOException {
    for (int seed = 1; seed <= 4 * SEEDS; seed++) {
      WatchedCluster watched = new WatchedCluster(seed, false);
      watched.setSyncMs(watched.voters(), 2);
      ClusterNode lost = watched.active();

      lost.kill();

      assertThat(watched.msUntilReplaced(lost)).isLessThan(500);
    }
  }

  @Test
  void aResignedLeaderIsReplacedAtOnceEvenIfItNoLongerVotes() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    ClusterNode lost = watched.active();
    for (ClusterNode voter : watched.voters()) {
      watched.cluster.network.distance(voter.host(), lost.host(), 40);
    }
    lost.stop();
    var _ = watched.msUntil(() -> !lost.leadsQuorum());
    lost.machine().freeze();

    assertThat(watched.msUntil(() -> watched.voters().stream().anyMatch(ClusterNode::leadsQuorum)))
        .isLessThan(300);
  }

  @Test
  void nodesPollSlowlyDuringALongOutageAndElectSoonAfterIt() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    List<ClusterNode> lost = watched.voters().subList(0, 2);
    lost.forEach(ClusterNode::kill);
    watched.runForMs(10_000);
    AtomicInteger fetches = new AtomicInteger();
    watched.cluster.tap(frame -> fetches.addAndGet(frame.isRequest(ApiKeys.FETCH) ? 1 : 0));

    watched.runForMs(10_000);

    assertThat(fetches).hasValueLessThan(300);
    lost.get(0).start();
    assertThat(watched.msUntilNextController()).isLessThan(2_500);
    watched.runForMs(5_000);
    assertThat(watched.fenced).isEmpty();
  }

  @Test
  void aLeaderThatRefusesOnlyOneVoterKeepsLeading() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    String leader = watched.active().host();
    String voter =
        watched.voters().stream().filter(node -> !node.leadsQuorum()).toList().get(0).host();

    watched.cluster.network.refuse(voter, leader);
    watched.cluster.network.resetBetween(voter, leader);

    assertStable(watched);
  }

  private static void assertStable(WatchedCluster watched) {
    int epoch = watched.quorumEpoch();
    watched.runForMs(10_000);
    long offset = watched.image().offset();
    watched.runForMs(10_000);
    assertThat(watched.quorumEpoch()).as("the quorum's epoch").isEqualTo(epoch);
    assertThat(watched.image().offset()).as("the committed offset").isGreaterThan(offset);
  }
}
