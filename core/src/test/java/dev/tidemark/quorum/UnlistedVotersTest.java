package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.virtual.VirtualClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Quorums whose configs list only voter 1, while the metadata log has names that are gone, as those
 * of removed containers are.
 */
class UnlistedVotersTest {
  private QuorumCluster cluster;

  private static QuorumAddress at(String host) {
    return new QuorumAddress(host, QuorumMember.PORT);
  }

  private void format(int voterCount, IntFunction<String> storedHost) throws IOException {
    cluster =
        new QuorumCluster(
            1, voterCount, 1, SnapshotConfig.DEFAULTS, null, QuorumTimeouts.DEFAULTS, 1);
    List<QuorumVoter> stored =
        IntStream.rangeClosed(1, voterCount)
            .mapToObj(
                id -> new QuorumVoter(id, QuorumMember.directoryId(id), at(storedHost.apply(id))))
            .toList();
    for (int id = 1; id <= voterCount; id++) {
      Directory dir = cluster.member(id).dir();
      dir.directory(SingleVoterLog.LOG_ID.dirName()).delete(new SnapshotId(0, 0).fileName());
      QuorumBootstrap.write(dir, stored, QuorumMember.LISTENER, 0);
    }
  }

  /** Leaves this voter with a record that no other has, so that it votes for no other. */
  private void giveLongestLog(int id) throws IOException {
    Directory dir = cluster.member(id).dir().directory(SingleVoterLog.LOG_ID.dirName());
    try (PartitionLog log =
        PartitionLog.open(
            SingleVoterLog.LOG_ID,
            dir,
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            new VirtualClock(1))) {
      log.appendReplicated(
          MemoryRecords.withLeaderChangeMessage(
                  0, 0, 1, ByteBuffer.allocate(256), new LeaderChangeMessage().setLeaderId(id))
              .buffer());
    } catch (AppendRejectedException e) {
      throw new AssertionError(e);
    }
  }

  private void start(int... ids) {
    for (int id : ids) {
      QuorumMember member = cluster.member(id);
      member.start();
      member.run(() -> member.log().checkForCopy());
    }
  }

  @ParameterizedTest
  @CsvSource({"2, n1", "2, gone1", "3, n1", "3, gone1"})
  void theListedVoterFindsAnotherThatCannotWinWithoutIt(int voterCount, String storedFirst)
      throws IOException {
    format(voterCount, id -> id == 1 ? storedFirst : "gone" + id);
    giveLongestLog(1);

    start(1, 2);

    assertThat(cluster.awaitActive().id()).isEqualTo(1);
    assertThat(cluster.append(cluster.member(1), "a", 5_000)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unlistedVotersFindEachOtherThroughTheListedOne(boolean oldHostsDropPackets)
      throws IOException {
    format(5, id -> "gone" + id);
    for (int id = 1; oldHostsDropPackets && id <= 5; id++) {
      for (QuorumMember member : cluster.members) {
        cluster.network.cut(member.host(), "gone" + id);
      }
    }
    giveLongestLog(3);

    start(1, 2, 3);

    assertThat(cluster.awaitActive().id()).isEqualTo(3);
    start(4, 5, 6);
    assertThat(cluster.append(cluster.member(3), "a", 5_000)).isTrue();
    assertThat(cluster.awaitTopics(List.of("a"))).isTrue();
    cluster.scheduler.runForMs(20_000);
    assertThat(cluster.member(6).log().voters())
        .extracting(QuorumVoter::address)
        .containsExactly(at("n1"), at("n2"), at("n3"), at("n4"), at("n5"));
  }

  @Test
  void aVoterThatStayedIsToldWithoutAListedNode() throws IOException {
    format(3, id -> id == 2 ? "n2" : "gone" + id);
    giveLongestLog(2);

    start(2, 3);

    assertThat(cluster.awaitActive().id()).isEqualTo(2);
  }

  @Test
  void aVoterThatMayBeACopyReportsNoAddress() throws IOException {
    format(2, id -> "gone" + id);
    giveLongestLog(1);
    start(1);

    cluster.member(2).start();
    assertThat(cluster.scheduler.runUntil(() -> cluster.active() != null, 20_000)).isFalse();

    cluster.member(2).run(() -> cluster.member(2).log().checkForCopy());
    assertThat(cluster.awaitActive().id()).isEqualTo(1);
  }
}
