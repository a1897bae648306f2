package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.logdir.WaitingCopy;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.sim.fault.Forgery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** Broker 3 has damaged replicas, and too little space to keep them beside their copies. */
class CopySpaceTest {
  private static final int MB = 1_000_000;
  private static final List<Integer> BROKERS = List.of(1, 2, 3);

  private final ClusterDriver cluster;

  CopySpaceTest() throws IOException {
    cluster = new ClusterDriver(1, 3, Map.of("tidemark.journal.bytes", "0"));
  }

  /** Each topic has 5 MB. */
  private void damage(long freeBytes, String... topics) throws IOException {
    cluster.create("healthy", BROKERS);
    for (String topic : topics) {
      cluster.create(topic, BROKERS);
      for (int i = 0; i < 50; i++) {
        assertThat(write(topic)).isEqualTo(Errors.NONE);
      }
    }
    cluster.broker(3).stop();
    cluster.await(cluster.broker(3)::isStopped);
    for (String topic : topics) {
      try (LogFile file =
          data().directory(topic + "-0").open("00000000000000000000.log", OpenMode.READ_WRITE)) {
        file.truncate(5 * MB);
      }
    }
    setFree(freeBytes);
    cluster.broker(3).start();
    cluster.runForMs(20_000);
  }

  private Object write(String topic) {
    return cluster.produceAll(
        1, topic, MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[MB / 10])));
  }

  private Directory data() {
    return cluster.broker(3).metadataLogDir();
  }

  private void setFree(long bytes) {
    cluster.faults(3).capacityBytes(cluster.broker(3).machine().disk().usedBytes() + bytes);
  }

  private void assertOthersAreUnharmed() {
    assertThat(write("healthy")).isEqualTo(Errors.NONE);
    assertThat(cluster.isr("healthy")).contains(3);
    assertThat(cluster.cluster().failures()).isEmpty();
  }

  private void assertRepaired(String... topics) {
    cluster.runForMs(20_000);
    assertThat(topics).allMatch(topic -> cluster.isr(topic).contains(3));
    assertThat(waiting()).isEmpty();
    assertOthersAreUnharmed();
  }

  private List<WaitingCopy> waiting() {
    var request = new DescribeLogDirsRequestData();
    PrivateField.WAITING_COPIES.putFlag(request);
    List<WaitingCopy> found = new ArrayList<>();
    var _ =
        cluster.send(
            3,
            ApiKeys.DESCRIBE_LOG_DIRS,
            (short) 4,
            request,
            response ->
                found.addAll(
                    WaitingCopy.allIn(((DescribeLogDirsResponseData) response).results().get(0))));
    cluster.runForMs(500);
    return found;
  }

  @Test
  void aCopyThatDoesNotFitWaitsUntilTheDamagedFilesAreDeleted() throws IOException {
    damage(3 * MB, "t");
    assertOthersAreUnharmed();
    assertThat(data().list()).noneMatch(name -> name.endsWith("-damaged"));
    assertThat(waiting())
        .singleElement()
        .matches(one -> one.topic().equals("t") && one.neededBytes() > 5 * MB);

    data().delete("t-0");

    assertRepaired("t");
  }

  @Test
  void twoCopiesDoNotCountOnTheSameSpace() throws IOException {
    damage(9 * MB, "t", "u");
    assertOthersAreUnharmed();
    assertThat(List.of("t", "u")).filteredOn(topic -> cluster.isr(topic).contains(3)).hasSize(1);

    setFree(9 * MB);

    assertRepaired("t", "u");
  }

  @Test
  void aWaitingReplicaCanBeDeletedAndRecreated() throws IOException {
    damage(3 * MB, "t");

    cluster.delete("t");
    cluster.create("t", BROKERS);

    assertRepaired("t");
    assertThat(cluster.follows(3, "t", 1)).isTrue();
  }

  @Test
  void filesThatMayBeTheBestCopyAreNotOfferedForDeletion() throws IOException {
    damage(3 * MB, "t");
    assertThat(waiting()).hasSize(1);
    cluster.broker(1).kill();
    cluster.broker(2).kill();
    cluster.await(() -> !cluster.state("t").hasLeader());
    cluster.runForMs(6_000);
    assertThat(waiting()).isEmpty();
  }

  @Test
  void aCopyDoesNotWaitForTheSizeOfFilesThatAreGone() throws IOException {
    damage(3 * MB, "t");
    LinkedClusters.deleteRecords(cluster, "t", 50);

    data().delete("t-0");
    setFree(4 * MB);

    assertRepaired("t");
  }

  @Test
  void aReplicaWithoutFilesWaitsForTheSizeOfItsLeadersLog() throws IOException {
    damage(3 * MB, "t");
    cluster.broker(3).kill();
    data().delete("t-0");
    setFree(4 * MB);
    cluster.broker(3).start();
    cluster.runForMs(20_000);

    assertOthersAreUnharmed();
    assertThat(waiting()).hasSize(1);
    setFree(9 * MB);
    assertRepaired("t");
  }

  @Test
  void aLostTailThatDoesNotFitIsListed() throws IOException {
    cluster.create("healthy", BROKERS);
    cluster.create("t", BROKERS);
    for (int i = 0; i < 50; i++) {
      assertThat(write("t")).isEqualTo(Errors.NONE);
    }
    setFree(4 * MB);
    assertThat(Forgery.forge(cluster.broker(3), "t-0", 0)).isTrue();
    cluster.runForMs(90_000);

    assertThat(waiting()).singleElement().matches(WaitingCopy::isLostTail);
    setFree(9 * MB);
    cluster.runForMs(15_000);
    assertRepaired("t");
  }

  @Test
  void aWaitingCopyDoesNotStartBecauseItsLeaderIsUnreachable() throws IOException {
    damage(3 * MB, "t");
    data().delete("t-0");
    setFree(4 * MB);
    cluster.cut(1, 3);
    cluster.runForMs(45_000);
    cluster.heal();
    cluster.runForMs(45_000);

    assertThat(waiting()).hasSize(1);
    assertOthersAreUnharmed();
  }

  @Test
  void manyWaitingCopiesOpenFewConnections() throws IOException {
    int partitions = 200;
    cluster.create("t", partitions, BROKERS);
    for (int i = 0; i < partitions; i++) {
      var request = ClusterDriver.produceRequest("t", -1, 5_000, "v");
      request.topicData().iterator().next().partitionData().get(0).setIndex(i);
      cluster.awaitResult(cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
    }
    cluster.broker(3).stop();
    cluster.await(cluster.broker(3)::isStopped);
    for (int i = 0; i < partitions; i++) {
      data().delete("t-" + i);
    }
    setFree(2 * MB);
    cluster.broker(3).start();
    cluster.runForMs(20_000);
    AtomicInteger requests = new AtomicInteger();
    cluster
        .cluster()
        .network
        .tap(frame -> requests.addAndGet(frame.isRequest(ApiKeys.DESCRIBE_LOG_DIRS) ? 1 : 0));

    cluster.runForMs(10_000);

    assertThat(requests).hasValueBetween(1, 210);
    assertThat(waiting()).isNotEmpty();
  }
}
