package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Voters whose disks were formatted as a new quorum with the id of a running cluster. */
class MisformattedVoterTest {
  private final SimulatedCluster cluster = new SimulatedCluster(1, null);

  @BeforeEach
  void start() throws IOException {
    cluster.formatted(Collections.nCopies(3, "broker,controller"), Map.of()).startAll();
    assertThat(cluster.create(1, "kept", 20, 3)).isEqualTo(Errors.NONE);
    cluster.scheduler.runForMs(30_000);
  }

  private void reformat(int id, InitialVoters voters) throws IOException {
    ClusterNode node = cluster.node(id);
    node.kill();
    node.machine().disk().replace();
    LogDirectories.format(
        List.of(node.metadataLogDir()),
        ClusterNode.CLUSTER,
        id,
        voters,
        cluster.randomness("disk " + id),
        node.machine().clock());
  }

  private static QuorumAddress address(int id) {
    return new QuorumAddress("n" + id, ClusterNode.CONTROLLER_PORT);
  }

  /** Each restart bumps the epoch, so that these nodes end up ahead of the real quorum. */
  private void restartRepeatedly(int... ids) {
    for (int round = 0; round < 8; round++) {
      for (int id : ids) {
        cluster.node(id).kill();
        cluster.node(id).start();
      }
      cluster.scheduler.runForMs(2_000);
    }
  }

  private byte[] metadataLog(int id) throws IOException {
    return ReplicaLog.read(cluster.node(id).metadataLogDir(), "__cluster_metadata", 0).array();
  }

  @Test
  void aStandaloneVoterWithAHigherEpochIsIgnoredAndStops() throws IOException {
    cluster.node(1).kill();
    cluster.node(2).kill();
    reformat(3, new InitialVoters.SelfOnly("CONTROLLER", address(3)));
    restartRepeatedly(3);

    cluster.node(1).start();
    cluster.scheduler.runForMs(5_000);
    cluster.node(2).start();
    cluster.scheduler.runForMs(20_000);

    for (int id = 1; id <= 2; id++) {
      assertThat(cluster.node(id).insight().committed().topics().getTopic("kept")).isNotNull();
      assertThat(cluster.node(id).failures()).isEmpty();
    }
    assertThat(cluster.create(1, "later", 1, 2)).isEqualTo(Errors.NONE);
    assertThat(cluster.node(3).failures())
        .singleElement()
        .asString()
        .contains("--standalone", "docs/run/replace.md");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVoterStopsInsteadOfTruncatingForAnEmptyMajority(boolean restarted) throws IOException {
    if (restarted) {
      cluster.node(1).kill();
    } else {
      cluster.node(1).stallMetadata(true);
    }
    byte[] before = metadataLog(1);
    List<QuorumVoter> voters =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new QuorumVoter(id, new Uuid(77, id), address(id)))
            .toList();
    reformat(2, new InitialVoters.Listed("CONTROLLER", voters));
    reformat(3, new InitialVoters.Listed("CONTROLLER", voters));
    restartRepeatedly(2, 3);

    if (restarted) {
      cluster.node(1).start();
    } else {
      cluster.node(1).stallMetadata(false);
    }
    cluster.scheduler.runForMs(20_000);

    assertThat(Arrays.mismatch(before, metadataLog(1))).isIn(-1, before.length);
    assertThat(cluster.node(1).failures())
        .singleElement()
        .asString()
        .contains("committed metadata", "docs/run/replace.md", "the leader is node");
  }
}
