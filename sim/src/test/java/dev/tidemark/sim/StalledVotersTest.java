package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk that stalls and recovers must not leave the quorum with long timeouts. */
class StalledVotersTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void commitsResumeSoonAfterAStallOfAllVoters(int seed) throws IOException {
    WatchedCluster watched = new WatchedCluster(seed, true);

    watched.voters().forEach(voter -> stallNextSync(watched, voter, 4_000));

    for (int commits = 0; commits < 10; commits++) {
      long offset = watched.image().offset();
      assertThat(watched.msUntil(() -> watched.image().offset() > offset)).isLessThan(7_000);
    }
  }

  @Test
  void aFollowersEarlierStallsDoNotKeepAnIsolatedLeaderInOffice() throws IOException {
    WatchedCluster watched = new WatchedCluster(1, true);
    ClusterNode leader = watched.active();
    List<ClusterNode> followers =
        watched.voters().stream().filter(voter -> !voter.leadsQuorum()).toList();
    for (int i = 0; i < 6; i++) {
      stallNextSync(watched, followers.get(0), 12_000);
      watched.runForMs(20_000);
    }
    watched.runForMs(30_000);

    followers.forEach(follower -> watched.cluster.network.cut(leader.host(), follower.host()));

    assertThat(watched.msUntil(() -> !leader.leadsQuorum())).isLessThan(3_000);
    watched.runForMs(10_000);
    assertThat(watched.fenced).isEmpty();
  }

  private static void stallNextSync(WatchedCluster watched, ClusterNode node, long ms) {
    AtomicLong leftNs = new AtomicLong(ms * 1_000_000);
    node.machine()
        .disk()
        .faults()
        .syncCost(bytes -> watched.cluster.scheduler.spend(leftNs.getAndSet(0)));
  }
}
