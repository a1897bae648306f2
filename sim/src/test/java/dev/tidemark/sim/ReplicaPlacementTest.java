package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.DiskFaults.Change;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Replicas are added to brokers, removed from them, and fail on them. */
class ReplicaPlacementTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  @Test
  void aPartitionMovesToOtherBrokersWithAllRecordsAndLeavesNothingBehind() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    cluster.create("t", List.of(1, 2), "file.delete.delay.ms", "100");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.isr("t").equals(List.of(2, 3)) && cluster.leads(2, "t"));
    assertThat(cluster.produceAll(2, "t", "c")).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.role(1, "t") == null);
    cluster.await(() -> !cluster.hasDirectory(1, "t"));
    cluster.await(() -> cluster.highWatermark(3, "t") == 3);
    assertThat(cluster.read(3, "t")).containsExactly("a", "b", "c");
  }

  @Test
  void aDeletedTopicIsRemovedFromAllItsBrokers() throws IOException {
    ClusterDriver cluster = new ClusterDriver(2, 2);
    cluster.create("t", List.of(1, 2));
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.delete("t");
    cluster.await(() -> cluster.role(1, "t") == null && cluster.role(2, "t") == null);
    cluster.await(() -> !cluster.hasDirectory(1, "t"));
    cluster.await(() -> !cluster.hasDirectory(2, "t"));
    cluster.create("t", List.of(2, 1));
    assertThat(cluster.produceAll(2, "t", "b")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(2, "t")).containsExactly("b");
  }

  @Test
  void aFollowerThatHasFetchedAndThenCannotCreateItsDirectoryStaysOutOfTheIsr() throws IOException {
    ClusterDriver cluster = new ClusterDriver(3, 3);
    cluster.failAfterDelay(3, "t", 500);
    cluster.create("t", ALL);
    cluster.runForMs(3_000);
    assertThat(cluster.isr("t")).containsExactly(1, 2);
    assertThat(cluster.state("t").partitionEpoch).as("changes of the partition").isLessThan(5);
  }

  @Test
  void aFollowerWhoseDiskFailedForAMomentCatchesUpAgain() throws IOException {
    ClusterDriver cluster = new ClusterDriver(3, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.faults(3).failNext(Change.WRITE, 0);
    assertThat(cluster.produceAll(1, "t", "b")).isIn(Errors.NONE, Errors.REQUEST_TIMED_OUT);
    cluster.await(() -> cluster.role(3, "t") != null && cluster.endOffset(3, "t") == 2);
    cluster.await(() -> cluster.isr("t").size() == 3);
    assertThat(cluster.read(3, "t")).contains("a");
    assertThat(cluster.state("t").leader).isEqualTo(1);
  }

  @Test
  void aLeaderWhoseLogFailedHandsOverAndReturnsAsAFollower() throws IOException {
    ClusterDriver cluster = new ClusterDriver(4, 3);
    cluster.create("t", ALL, "min.insync.replicas", "2");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.faults(1).failNext(Change.WRITE, 0);
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(cluster.produceAll(2, "t", "c")).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.isr("t").size() == 3 && cluster.follows(1, "t", 2));
    cluster.await(() -> cluster.highWatermark(1, "t") == 2);
    assertThat(cluster.read(1, "t")).containsExactly("a", "c");
  }

  @Test
  void aBrokerThatStartsWhileItsPartitionsChangeAppliesTheMissedChanges() throws IOException {
    ClusterDriver cluster = new ClusterDriver(5, 3);
    cluster.create("t", ALL, "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(3).kill();
    cluster.await(() -> cluster.isr("t").equals(List.of(1, 2)));
    cluster.delete("t");
    cluster.create("t", List.of(1, 2));
    cluster.broker(3).start();
    cluster.await(() -> cluster.isUnfenced(3));
    assertThat(cluster.role(3, "t")).isNull();
    cluster.await(() -> !cluster.hasDirectory(3, "t"));
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.NONE);
  }

  /** The directory belongs to no replica, but could be the only copy if something went wrong. */
  @Test
  void aReplicaThatMovedAwayWhileItsBrokerWasDownIsSetAside() throws IOException {
    ClusterDriver cluster = new ClusterDriver(8, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.isr("t").equals(List.of(2, 3)));
    cluster.broker(1).start();
    cluster.await(() -> cluster.isUnfenced(1));
    assertThat(cluster.role(1, "t")).isNull();
    assertThat(cluster.broker(1).metadataLogDir().list())
        .noneMatch("t-0"::equals)
        .anyMatch(name -> name.startsWith("t-0.") && name.endsWith("-stray"));
    cluster.reassign("t", List.of(1, 2));
    cluster.await(() -> cluster.isr("t").containsAll(List.of(1, 2)));
    cluster.elect("t");
    cluster.await(() -> cluster.leads(1, "t") && cluster.highWatermark(1, "t") == 2);
    assertThat(cluster.read(1, "t")).containsExactly("a", "b");
  }

  @Test
  void aStrayIsDeletedOnlyOnceAllReplicasAreInSync() throws IOException {
    ClusterDriver cluster = new ClusterDriver(8, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1", "index.interval.bytes", "1");
    for (String value : List.of("a", "b", "c")) {
      assertThat(cluster.produceAll(1, "t", value)).isEqualTo(Errors.NONE);
    }
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.isr("t").equals(List.of(2, 3)));
    cluster.broker(3).kill();
    cluster.await(() -> cluster.isr("t").equals(List.of(2)));
    cluster.broker(1).start();
    cluster.runForMs(20_000);
    assertThat(cluster.broker(1).metadataLogDir().list()).anyMatch(name -> name.endsWith("-stray"));

    cluster.broker(3).start();
    cluster.runForMs(20_000);

    assertThat(cluster.broker(1).metadataLogDir().list()).noneMatch(name -> name.startsWith("t-0"));
  }

  @Test
  void aReplicaMayReturnToABrokerThatWasKilledSoonAfterItsRemoval() throws IOException {
    ClusterDriver cluster = new ClusterDriver(9, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.runForMs(ClusterDriver.CHECKPOINT_INTERVAL_MS + 1_000);
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.role(1, "t") == null && !cluster.leads(1, "t"));
    cluster.broker(1).kill();
    assertReplicaReturns(cluster);
  }

  @Test
  void aReplicaMayReturnToABrokerThatWasKilledSoonAfterSettingItAside() throws IOException {
    ClusterDriver cluster = new ClusterDriver(10, 3);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.runForMs(ClusterDriver.CHECKPOINT_INTERVAL_MS + 1_000);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.reassign("t", List.of(2, 3));
    cluster.await(() -> cluster.isr("t").equals(List.of(2, 3)));
    cluster.broker(1).start();
    cluster.await(() -> cluster.isUnfenced(1));
    cluster.broker(1).kill();
    assertReplicaReturns(cluster);
  }

  private static void assertReplicaReturns(ClusterDriver cluster) throws IOException {
    cluster.reassign("t", List.of(1, 2, 3));
    cluster.broker(1).start();
    cluster.await(() -> cluster.isr("t").contains(1));
    assertThat(cluster.endOffset(1, "t")).isEqualTo(1);
  }

  /** Metadata keeps changing while a starting broker opens its logs. */
  @Test
  void aBrokerMissesNoMetadataWhileItOpensItsLogs() throws IOException {
    ClusterDriver cluster = new ClusterDriver(7, 2);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.broker(2).kill();
    BooleanSupplier isOpening = cluster.delayNextAccess(2, "t", 2_000);
    cluster.broker(2).start();
    cluster.await(isOpening);
    cluster.delete("t");
    cluster.await(() -> cluster.broker(2).insight().applied().topics().isEmpty());
    assertThat(cluster.hasDirectory(2, "t")).as("its log is still being opened").isTrue();
    cluster.await(() -> cluster.broker(2).isReady());
    assertThat(cluster.role(2, "t")).isNull();
    cluster.await(() -> !cluster.hasDirectory(2, "t"));
  }

  @Test
  void aReplicaThatIsRemovedAndAddedWhileItsFailedLogIsReopenedIsCopiedAgain() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a")).isEqualTo(Errors.NONE);
    cluster.faults(2).failUnder("/data/t-0");
    assertThat(cluster.produceAll(1, "t", "b")).isEqualTo(Errors.NONE);
    cluster.faults(2).failUnder(null);
    cluster.delayEachAccess(2, "t", 200);
    cluster.await(() -> cluster.role(2, "t") == null);

    cluster.reassign("t", List.of(1));
    cluster.awaitMetadata(2);
    cluster.reassign("t", List.of(1, 2));
    cluster.awaitMetadata(2);
    cluster.delayEachAccess(2, "t", 0);

    cluster.await(() -> cluster.isr("t").size() == 2);
    assertThat(cluster.endOffset(2, "t")).isEqualTo(2);
  }

  @Test
  void aHighWatermarkSurvivesARestart() throws IOException {
    ClusterDriver cluster = new ClusterDriver(6, 2);
    cluster.create("t", List.of(1, 2), "min.insync.replicas", "1");
    assertThat(cluster.produceAll(1, "t", "a", "b")).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.highWatermark(2, "t") == 2);
    cluster.runForMs(ClusterDriver.CHECKPOINT_INTERVAL_MS + 1_000);
    cluster.broker(1).kill();
    cluster.broker(2).kill();
    cluster.broker(2).start();
    cluster.await(() -> cluster.role(2, "t") != null);
    assertThat(cluster.highWatermark(2, "t")).isEqualTo(2);
  }
}
