package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.check.StoredRecord;
import dev.tidemark.sim.load.LeaderPoller;
import dev.tidemark.sim.load.Writer;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Five combined nodes, of which any two may be down. */
class FiveVotersTest {
  private static final String TOPIC = "tides";
  private static final int NODES = 5;
  private static final int PARTITIONS = 3;
  private static final long WHILE_MS = 3_000;

  private final List<PartitionHistory> histories =
      IntStream.range(0, PARTITIONS).mapToObj(PartitionHistory::new).toList();

  private static List<MetadataResponsePartition> partitions(SimulatedCluster cluster, int asked) {
    return cluster.metadata(asked, TOPIC).topics().find(TOPIC).partitions();
  }

  private static int otherThan(int... taken) {
    return IntStream.rangeClosed(1, NODES)
        .filter(id -> IntStream.of(taken).noneMatch(one -> one == id))
        .findFirst()
        .orElseThrow();
  }

  private void assertWritesContinue(SimulatedCluster cluster) {
    List<Integer> before = histories.stream().map(PartitionHistory::acknowledged).toList();
    cluster.scheduler.runForMs(WHILE_MS);
    for (int i = 0; i < PARTITIONS; i++) {
      assertThat(histories.get(i).acknowledged())
          .as("partition %d", i)
          .isGreaterThan(before.get(i));
    }
  }

  /**
   * Kills the active controller and another node together, then the next active one once a node is
   * back.
   */
  @Test
  void withTwoNodesDeadTheOthersElectAndServe() throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null)
            .formatted(Collections.nCopies(NODES, "broker,controller"), Map.of())
            .startAll();
    assertThat(cluster.create(1, TOPIC, PARTITIONS, NODES)).isEqualTo(Errors.NONE);
    Writer writer = new Writer(cluster, "a", TOPIC, histories, 100);
    new LeaderPoller(cluster, TOPIC, histories);
    assertWritesContinue(cluster);

    int first = cluster.controller(1);
    int second = otherThan(first);
    int alive = otherThan(first, second);
    cluster.node(first).kill();
    cluster.node(second).kill();
    assertThat(cluster.create(alive, "after-two", 1, 3)).isEqualTo(Errors.NONE);
    awaitLeadersOtherThan(cluster, alive, first, second);
    assertWritesContinue(cluster);

    cluster.node(first).start();
    cluster.awaitReady();
    int third = cluster.controller(alive);
    assertThat(third).isNotIn(first, second);
    int left = otherThan(first, second, third);
    cluster.node(third).kill();
    assertThat(cluster.create(left, "after-three", 1, 3)).isEqualTo(Errors.NONE);
    awaitLeadersOtherThan(cluster, left, second, third);
    assertWritesContinue(cluster);

    cluster.node(second).start();
    cluster.node(third).start();
    cluster.awaitReady();
    writer.stop();
    cluster.await("the end of what was written", writer::isIdle);
    assertAllReplicasComplete(cluster);
  }

  private static void awaitLeadersOtherThan(
      SimulatedCluster cluster, int asked, int dead, int alsoDead) {
    cluster.await(
        "leaders among those that live",
        () ->
            partitions(cluster, asked).stream()
                .map(MetadataResponsePartition::leaderId)
                .noneMatch(leader -> leader < 0 || leader == dead || leader == alsoDead));
  }

  private void assertAllReplicasComplete(SimulatedCluster cluster) throws IOException {
    cluster.await(
        "full ISRs",
        () -> partitions(cluster, 1).stream().allMatch(one -> one.isrNodes().size() == NODES));
    for (int i = 0; i < PARTITIONS; i++) {
      var first = ReplicaLog.read(cluster.node(1).metadataLogDir(), TOPIC, i);
      for (int id = 2; id <= NODES; id++) {
        assertThat(ReplicaLog.read(cluster.node(id).metadataLogDir(), TOPIC, i)).isEqualTo(first);
      }
      assertThat(histories.get(i).verify(StoredRecord.of(first))).isEmpty();
    }
    assertThat(cluster.failures()).isEmpty();
  }
}
