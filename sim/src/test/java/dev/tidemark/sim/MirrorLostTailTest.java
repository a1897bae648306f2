package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.electSecondBrokerUncleanly;
import static dev.tidemark.sim.LinkedClusters.leaveFirstBrokerAlone;
import static dev.tidemark.sim.LinkedClusters.lostTails;
import static dev.tidemark.sim.LinkedClusters.read;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setState;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.replica.PartitionFollower;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror truncates what its source has lost, whatever else happens to it meanwhile. */
class MirrorLostTailTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    both.createMirror(T, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    write(source, T, "a");
    both.awaitEqual(T);
    leaveFirstBrokerAlone(source, T);
  }

  /** The source loses the value, and has "other" at that offset. The clusters stay cut off. */
  private void loseAndReplaceSecondRecord(String value) {
    write(source, T, value);
    mirror.await(() -> mirror.highWatermark(1, T) == 2);
    both.cut();
    electSecondBrokerUncleanly(source, T);
    write(source, T, "other");
  }

  private void awaitResignation() {
    source.heal();
    mirror.await(() -> mirror.role(1, T) instanceof PartitionFollower);
  }

  @Test
  void aReplicaThatRestartsWithAnOldHighWatermarkKeepsTheOnlyCopyOfACommittedRecord()
      throws IOException {
    leaveFirstBrokerAlone(mirror, T);
    write(source, T, "lost");
    mirror.await(() -> mirror.highWatermark(1, T) == 2);
    assertThat(read(mirror, T)).containsExactly("a", "lost");
    both.cut();
    electSecondBrokerUncleanly(mirror, T);
    electSecondBrokerUncleanly(source, T);
    write(source, T, "other");
    source.heal();
    mirror.broker(1).start();
    both.awaitEqual(T);

    assertThat(records(mirror, 1, T)).containsExactly("0:a", "1:other");
    assertThat(lostTails(mirror, 1, T)).hasSize(1);
  }

  @Test
  void aTailThatDoesNotFitOnTheDiskIsReported() {
    loseAndReplaceSecondRecord("x".repeat(500_000));
    mirror.faults(1).capacityBytes(mirror.broker(1).machine().disk().usedBytes() + 300_000);
    source.heal();

    assertThat(both.awaitProblem(T, MirrorProblem.Kind.CANNOT_TRUNCATE).message())
        .contains("free disk space");
    mirror.faults(1).capacityBytes(Long.MAX_VALUE);
    mirror.runForMs(25_000);
    assertThat(read(mirror, T)).containsExactly("a", "other");
  }

  @Test
  void aReassignmentDuringTheTruncationCompletes() throws IOException {
    mirror.reassign(T, List.of(1, 2));
    mirror.await(() -> mirror.role(3, T) == null);
    mirror.configure(ConfigResource.Type.TOPIC, T, "cleanup.policy", "compact");
    loseAndReplaceSecondRecord("lost");
    mirror.broker(3).kill();
    mirror.reassign(T, List.of(3, 2));
    awaitResignation();
    mirror.broker(3).start();
    mirror.await(() -> mirror.state(T).replicas.length == 2 && mirror.role(3, T) != null);
    mirror.await(() -> mirror.highWatermark(3, T) == 2);

    assertThat(read(mirror, T)).containsExactly("a", "other");
    assertThat(lostTails(mirror, 2, T)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 4, 6, 8, 10, 12})
  void aPowerLossDuringTheTruncationLosesNoTail(int changes) throws IOException {
    mirror.reassign(T, List.of(1));
    mirror.await(() -> mirror.state(T).replicas.length == 1);
    loseAndReplaceSecondRecord("lost");
    mirror.role(1, T).log().syncs().flushAndWait();
    awaitResignation();
    long before = mirror.faults(1).changes();
    mirror.await(() -> mirror.faults(1).changes() >= before + changes);
    mirror.broker(1).powerLoss();
    mirror.broker(1).start();
    mirror.runForMs(30_000);

    assertThat(read(mirror, T)).containsExactly("a", "other");
    assertThat(lostTails(mirror, 1, T)).hasSize(1);
  }

  @Test
  void aPromotionDuringTheTruncationLeavesEqualReplicasThatTheSourceCanFollow() {
    loseAndReplaceSecondRecord("lost");
    mirror.delayEachAccess(1, T, 50);
    awaitResignation();
    setState(mirror, T, "writable");
    mirror.delayEachAccess(1, T, 0);
    assertThat(write(mirror, T, "new")).isEqualTo(Errors.NONE);

    both.reverse(T);

    both.awaitEqual(T);
  }
}
