package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Quorums whose metadata log has addresses at which the voters no longer are. */
class MovedVotersTest {
  private static QuorumAddress at(String host) {
    return new QuorumAddress(host, QuorumMember.PORT);
  }

  /** Three voters at n1 to n3, which are also the bootstrap servers, and an observer. */
  private static QuorumCluster storing(long seed, IntFunction<QuorumVoter> stored)
      throws IOException {
    QuorumCluster cluster = new QuorumCluster(seed, 3, 1);
    for (int id = 1; id <= 3; id++) {
      var log = cluster.member(id).dir().directory(SingleVoterLog.LOG_ID.dirName());
      log.delete(new SnapshotId(0, 0).fileName());
      QuorumBootstrap.write(
          cluster.member(id).dir(),
          List.of(stored.apply(1), stored.apply(2), stored.apply(3)),
          QuorumMember.LISTENER,
          0);
    }
    return cluster;
  }

  private static QuorumVoter gone(int id) {
    return new QuorumVoter(id, QuorumMember.directoryId(id), at("gone" + id));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void votersThatHaveAllMovedElectALeaderAndStoreTheirAddresses(boolean oldHostsDropPackets)
      throws IOException {
    QuorumCluster cluster = storing(1, MovedVotersTest::gone);
    for (int id = 1; oldHostsDropPackets && id <= 3; id++) {
      for (QuorumMember member : cluster.members) {
        cluster.network.cut(member.host(), "gone" + id);
      }
    }
    cluster.startAll();

    assertThat(cluster.append(cluster.awaitActive(), "a", 5_000)).isTrue();
    assertThat(cluster.awaitTopics(List.of("a"))).isTrue();
    cluster.scheduler.runForMs(10_000);
    assertThat(cluster.member(4).log().voters())
        .extracting(QuorumVoter::address)
        .containsExactly(at("n1"), at("n2"), at("n3"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n2 n3 n1", "n3 n1 n2", "n2 n1 n3", "n2 n3 gone"})
  void votersThatHaveTradedTheirListedAddressesElectALeader(String storedHosts) throws IOException {
    String[] hosts = storedHosts.split(" ", -1);
    QuorumCluster cluster =
        storing(1, id -> new QuorumVoter(id, QuorumMember.directoryId(id), at(hosts[id - 1])));
    AtomicInteger votes = new AtomicInteger();
    cluster.network.tap(frame -> votes.addAndGet(frame.isRequest(ApiKeys.VOTE) ? 1 : 0));
    for (QuorumMember member : cluster.members) {
      member.start();
      member.run(() -> member.log().checkForCopy());
    }

    assertThat(cluster.append(cluster.awaitActive(), "a", 5_000)).isTrue();
    assertThat(cluster.awaitTopics(List.of("a"))).isTrue();
    cluster.scheduler.runForMs(10_000);
    assertThat(cluster.member(4).log().voters())
        .extracting(QuorumVoter::address)
        .containsExactly(at("n1"), at("n2"), at("n3"));
    assertThat(votes).hasValueLessThan(500);
  }

  @Test
  void aMajorityIsEnoughAndTheLastVoterFollowsLater() throws IOException {
    QuorumCluster cluster = storing(2, MovedVotersTest::gone);
    cluster.member(1).start();
    cluster.scheduler.runForMs(5_000);
    cluster.member(3).start();
    QuorumMember first = cluster.awaitActive();
    assertThat(cluster.append(first, "a", 5_000)).isTrue();

    first.kill();
    cluster.member(2).start();

    assertThat(cluster.append(cluster.awaitActiveOtherThan(first.id()), "b", 5_000)).isTrue();
    assertThat(cluster.awaitTopics(List.of("a", "b"))).isTrue();
  }

  @Test
  void aListedNodeWithAnotherDiskDoesNotStandInForAVoter() throws IOException {
    QuorumCluster cluster =
        storing(
            3,
            id ->
                id == 1
                    ? gone(1)
                    : new QuorumVoter(id, QuorumMember.directoryId(9 + id), at("gone" + id)));
    cluster.startAll();

    assertThat(cluster.scheduler.runUntil(() -> cluster.active() != null, 20_000)).isFalse();
    assertThat(cluster.member(1).log().addressMismatch())
        .contains("2@gone2:9093", "controller.quorum.bootstrap.servers");
  }
}
