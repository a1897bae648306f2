package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A replica of a new topic loses power, and with it the file that names its topic id. */
class LostTopicIdTest {
  private static final List<Integer> REPLICAS = List.of(1, 2, 3);

  private static ClusterDriver withRecord(String... configs) throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(1, 3, Map.of("tidemark.replica.compare.interval.ms", "0"));
    cluster.runForMs(ClusterDriver.CHECKPOINT_INTERVAL_MS + 500);
    cluster.create("t", REPLICAS, configs);
    assertThat(cluster.produceAll(1, "t", "old")).isEqualTo(Errors.NONE);
    return cluster;
  }

  private static void loseTopicId(ClusterNode node) throws IOException {
    node.directoryOf("t-0").syncFile("00000000000000000000.log");
    node.metadataLogDir().sync();
    node.directoryOf("t-0").sync();
    node.powerLoss();
    node.directoryOf("t-0").writeAtomically("partition.metadata", new byte[0]);
  }

  @Test
  void aTopicThatIsRecreatedMeanwhileInheritsNoRecord() throws IOException {
    ClusterDriver cluster = withRecord();
    loseTopicId(cluster.broker(3));
    cluster.delete("t");
    cluster.requestTopic("t", 1, REPLICAS);
    cluster.await(() -> !cluster.isr("t").contains(3) && cluster.leads(1, "t"));
    assertThat(cluster.produceAll(1, "t", "new")).isEqualTo(Errors.NONE);

    cluster.broker(3).start();

    cluster.await(() -> cluster.role(3, "t") != null && cluster.highWatermark(3, "t") == 1);
    assertThat(cluster.read(3, "t")).containsExactly("new");
  }

  @Test
  void theEmptyReplicaOfASyncingTopicIsNotElected() throws IOException {
    ClusterDriver cluster = afterAnOutage();

    cluster.broker(3).start();

    assertWaitsForTheOthers(cluster);
  }

  @Test
  void theEmptyReplicaIsNotElectedIfItsMarkerCannotBeWritten() throws IOException {
    ClusterDriver cluster = afterAnOutage();

    startWithoutMarker(cluster);

    assertWaitsForTheOthers(cluster);
  }

  @Test
  void theEmptyReplicaIsNotElectedIfItsBrokerIsKilledBeforeTheMarkerIsWritten() throws IOException {
    ClusterDriver cluster = afterAnOutage();
    startWithoutMarker(cluster);

    cluster.broker(3).kill();
    cluster.broker(3).start();

    assertWaitsForTheOthers(cluster);
  }

  /** The disk fails once the replica's directory has been renamed. */
  private static void startWithoutMarker(ClusterDriver cluster) {
    ClusterNode node = cluster.broker(3);
    DiskFaults faults = node.machine().disk().faults();
    faults.failWhere(path -> path.endsWith("/t-0") && hasStray(node));
    node.start();
    cluster.await(() -> hasStray(node));
    faults.failUnder(null);
  }

  private static boolean hasStray(ClusterNode node) {
    try {
      return node.metadataLogDir().list().stream().anyMatch(name -> name.endsWith("-stray"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ClusterDriver afterAnOutage() throws IOException {
    ClusterDriver cluster = withRecord("flush.messages", "1");
    cluster.runForMs(500); // the brokers note that the topic syncs
    loseTopicId(cluster.broker(3));
    cluster.broker(1).powerLoss();
    cluster.broker(2).powerLoss();
    cluster.await(() -> cluster.isr("t").isEmpty());
    return cluster;
  }

  private static void assertWaitsForTheOthers(ClusterDriver cluster) {
    cluster.runForMs(30_000);
    assertThat(cluster.state("t").hasLeader()).isFalse();
    cluster.broker(1).start();
    cluster.broker(2).start();

    cluster.await(() -> cluster.isr("t").size() == 3 && cluster.role(1, "t") != null);
    cluster.runForMs(2_000);
    REPLICAS.forEach(id -> assertThat(cluster.highWatermark(id, "t")).isEqualTo(1));
  }
}
