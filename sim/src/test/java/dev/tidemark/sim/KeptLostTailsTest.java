package dev.tidemark.sim;

import static dev.tidemark.sim.LostTailLifecycleTest.afterAFailover;
import static dev.tidemark.sim.LostTailLifecycleTest.change;
import static dev.tidemark.sim.LostTailLifecycleTest.list;
import static dev.tidemark.sim.LostTailLifecycleTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.losttail.LostTailEntry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A listed lost tail stays until it is dropped, whatever happens to the replica. */
class KeptLostTailsTest {
  private static final long FILES_DELETED_MS = 70_000;

  /** Returns a cluster in which broker 1 has truncated two records. */
  private static ClusterDriver withALostTailAtBrokerOne(long seed) throws IOException {
    ClusterDriver cluster = afterAFailover(seed);
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").size() == 2);
    assertThat(list(cluster, 1)).hasSize(1);
    return cluster;
  }

  private static void moveAwayFromBrokerOne(ClusterDriver cluster) {
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.role(1, "t") == null);
  }

  private static List<String> dirsOfBrokerOne(ClusterDriver cluster) throws IOException {
    return cluster.broker(1).metadataLogDir().list().stream()
        .filter(name -> name.startsWith("t-0"))
        .toList();
  }

  @Test
  void aReassignedReplicaLeavesItsLostTailBehind() throws IOException {
    ClusterDriver cluster = withALostTailAtBrokerOne(1);
    List<LostTailEntry> before = list(cluster, 1);
    moveAwayFromBrokerOne(cluster);
    assertThat(list(cluster, 1)).as("at once").isEqualTo(before);
    cluster.runForMs(FILES_DELETED_MS);
    assertThat(list(cluster, 1)).as("when its files are gone").isEqualTo(before);
    assertThat(dirsOfBrokerOne(cluster)).hasSize(1);
    cluster.broker(1).kill();
    cluster.broker(1).start();
    cluster.await(() -> cluster.broker(1).isReady());
    assertThat(list(cluster, 1)).as("after a restart").isEqualTo(before);

    String place = "t 0 " + before.get(0).name();
    assertThat(read(cluster, 1, "read " + place + " 0").content().remaining())
        .isEqualTo((int) before.get(0).bytes());
    assertThat(change(cluster, 1, "drop " + place).succeeded()).isTrue();
    assertThat(list(cluster, 1)).isEmpty();
    assertThat(dirsOfBrokerOne(cluster)).isEmpty();
  }

  @Test
  void aReplicaWithoutALostTailLeavesNothingBehind() throws IOException {
    ClusterDriver cluster = withALostTailAtBrokerOne(2);
    String place = "t 0 " + list(cluster, 1).get(0).name();
    assertThat(change(cluster, 1, "drop " + place).succeeded()).isTrue();
    moveAwayFromBrokerOne(cluster);
    cluster.runForMs(FILES_DELETED_MS);
    assertThat(dirsOfBrokerOne(cluster)).isEmpty();
  }

  @Test
  void aLostTailIsDeletedWithItsTopic() throws IOException {
    ClusterDriver cluster = withALostTailAtBrokerOne(3);
    moveAwayFromBrokerOne(cluster);
    cluster.delete("t");
    cluster.runForMs(FILES_DELETED_MS);
    assertThat(list(cluster, 1)).isEmpty();
    assertThat(dirsOfBrokerOne(cluster)).isEmpty();
  }

  @Test
  void aLostTailIsListedEvenIfTheBrokerWasDownDuringTheReassignment() throws IOException {
    ClusterDriver cluster = withALostTailAtBrokerOne(4);
    List<LostTailEntry> before = list(cluster, 1);
    cluster.broker(1).kill();
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.isr("t").equals(List.of(2, 3)));
    cluster.broker(1).start();
    cluster.await(() -> cluster.broker(1).isReady());
    assertThat(list(cluster, 1)).isEqualTo(before);
  }

  @Test
  void anUnreadableListIsReportedAlongWithTheOthers() throws IOException {
    ClusterDriver cluster = withALostTailAtBrokerOne(5);
    cluster
        .broker(1)
        .metadataLogDir()
        .directory("t-0")
        .writeAtomically("lost-tails", new byte[] {1, 2});
    assertThat(read(cluster, 1, "list").text().lines()).hasSize(2).first().isEqualTo("0");
    assertThat(read(cluster, 1, "list").text().lines().skip(1))
        .first()
        .asString()
        .startsWith("! ")
        .contains("t-0/lost-tails is damaged");
  }

  @Test
  void aLongTailOnASlowDiskHoldsUpNoOtherPartition() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(6, 3, Map.of("log.flush.interval.messages", ClusterDriver.UNSYNCED));
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    cluster.create("alone", List.of(1), "min.insync.replicas", "1");
    cluster.cut(1, 2);
    String value = "v".repeat(900_000);
    for (int i = 0; i < 8; i++) {
      assertThat(cluster.awaitResult(cluster.produce(1, "t", 1, 1_000, value)))
          .isEqualTo(Errors.NONE);
    }
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.heal();
    assertThat(cluster.produceAll(2, "t", "other")).isEqualTo(Errors.NONE);
    cluster.slowDown(1, 1_000); // a megabyte takes a second
    cluster.broker(1).start();
    cluster.await(() -> cluster.leads(1, "alone"));
    long longestMs = 0;
    long beganMs = cluster.nowMs();
    while (cluster.endOffset(1, "t") != 1) {
      long sentMs = cluster.nowMs();
      assertThat(cluster.awaitResult(cluster.produce(1, "alone", 1, 30_000, "v")))
          .isEqualTo(Errors.NONE);
      longestMs = Math.max(longestMs, cluster.nowMs() - sentMs);
    }
    assertThat(cluster.nowMs() - beganMs).as("to keep and to cut").isGreaterThan(5_000);
    assertThat(longestMs).isLessThan(100);
    assertThat(list(cluster, 1).get(0).records()).isEqualTo(8);
  }
}
