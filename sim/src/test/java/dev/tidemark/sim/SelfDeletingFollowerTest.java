package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Followers of releases before 0.3.0 apply retention themselves, each by its own clock. */
class SelfDeletingFollowerTest {
  private static final long HOUR_MS = 3_600_000;

  private ClusterDriver cluster;

  private void start(List<Integer> replicas, String... configs) throws IOException {
    cluster = new ClusterDriver(1, 3);
    assertThat(cluster.setFeature("tidemark.version", 3)).isEqualTo(Errors.NONE);
    cluster.create("t", replicas, configs);
  }

  private void write(String value, long ageMs) {
    var record =
        new SimpleRecord(
            cluster.broker(1).machine().clock().wallMs() - ageMs, value.getBytes(UTF_8));
    var request =
        ClusterDriver.produceRequest(
            "t", -1, 5_000, MemoryRecords.withRecords(Compression.NONE, record));
    cluster.awaitResult(cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
    cluster.runForMs(1_000);
  }

  private PartitionLog log(int broker) {
    return cluster.broker(broker).insight().replica("t", 0).log();
  }

  private void deleteAllOn(int broker) {
    PartitionLog log = log(broker);
    cluster
        .broker(broker)
        .dataShards()
        .get(0)
        .execute(() ->
            assertThatCode(
                    () -> {
                      log.rolls().roll();
                      log.retention().advanceLogStartOffset(log.logEndOffset(), log.logEndOffset());
                      log.retention().deleteSegmentsBelowStart(log.logEndOffset());
                    })
                .doesNotThrowAnyException());
    cluster.await(() -> log.sizeInBytes() == 0);
  }

  @ParameterizedTest
  @CsvSource({"3,0,true", "3,0,false", "3,1,true", "2,0,true"})
  void oneThatLacksRetainedRecordsCopiesThemAgainBeforeItLeads(
      int replicas, String slack, boolean isWritten) throws IOException {
    start(List.of(1, 2, 3).subList(0, replicas), "tidemark.commit.slack", slack);
    write("a", 0);
    deleteAllOn(2);
    if (isWritten) {
      write("b", 0);
    } else {
      stop(2);
      cluster.broker(2).start();
    }
    cluster.runForMs(10_000);
    assertThat(cluster.isr("t")).hasSize(replicas);

    cluster.broker(1).stop();

    cluster.await(() -> cluster.leads(2, "t"));
    assertThat(cluster.read(2, "t"))
        .containsSubsequence(isWritten ? List.of("a", "b") : List.of("a"));
  }

  @ParameterizedTest
  @CsvSource({"retention.ms,3600000", "retention.bytes,1"})
  void oneThatDeletesExpiredRecordsFirstStaysInTheIsr(String key, String value) throws IOException {
    start(List.of(1, 2, 3), key, value);
    write("a", 2 * HOUR_MS);
    int partitionEpoch = cluster.state("t").partitionEpoch;

    deleteAllOn(2);
    write("b", 0);
    cluster.runForMs(120_000);

    assertThat(log(1).logStartOffset()).isOne();
    assertThat(log(2).logStartOffset()).isOne();
    assertThat(cluster.state("t").partitionEpoch).isEqualTo(partitionEpoch);
  }

  @Test
  void raisingRetentionAfterAFollowerDeletedFirstCopiesNothing() throws IOException {
    start(List.of(1, 2, 3), "retention.ms", String.valueOf(HOUR_MS));
    write("a", 2 * HOUR_MS);
    deleteAllOn(2);
    write("b", 0);
    int partitionEpoch = cluster.state("t").partitionEpoch;

    cluster.configure(ConfigResource.Type.TOPIC, "t", "retention.ms", String.valueOf(9 * HOUR_MS));
    cluster.runForMs(120_000);

    assertThat(cluster.state("t").partitionEpoch).isEqualTo(partitionEpoch);
  }

  @Test
  void oneThatMinIsrNeedsStaysUntilAnotherReplicaIsBack() throws IOException {
    start(List.of(1, 2, 3), "min.insync.replicas", "2");
    write("a", 0);
    stop(3);
    deleteAllOn(2);
    write("b", 0);
    cluster.runForMs(20_000);
    assertThat(log(2).logStartOffset()).isOne();

    cluster.broker(3).start();
    cluster.runForMs(5_000);

    assertThat(log(2).logStartOffset()).isZero();
  }

  @Test
  void oneThatMinIsrDoesNotNeedIsCopiedWhileAnotherIsDown() throws IOException {
    start(List.of(1, 2, 3), "retention.ms", "-1", "min.insync.replicas", "1");
    write("a", 0);
    stop(3);
    deleteAllOn(2);
    stop(2);

    cluster.broker(2).start();
    cluster.runForMs(10_000);

    assertThat(log(2).logStartOffset()).isZero();
  }

  @Test
  void thePreviousLeaderIsCopiedIfItDeletesAsAFollower() throws IOException {
    start(List.of(2, 1, 3));
    cluster.reassign("t", List.of(1, 2, 3));
    cluster.elect("t");
    cluster.runForMs(20_000);
    write("a", 0);

    deleteAllOn(2);
    write("b", 0);
    cluster.runForMs(10_000);

    assertThat(log(2).logStartOffset()).isZero();
  }

  @Test
  void oneThatDeletesAgainIsCopiedAgainOnlyAfterARestart() throws IOException {
    start(List.of(1, 2, 3));
    write("a", 0);
    deleteAllOn(2);
    write("b", 0);
    cluster.runForMs(10_000);
    assertThat(log(2).logStartOffset()).isZero();
    int partitionEpoch = cluster.state("t").partitionEpoch;

    deleteAllOn(2);
    write("c", 0);
    cluster.runForMs(120_000);
    assertThat(cluster.state("t").partitionEpoch).isEqualTo(partitionEpoch);

    stop(2);
    cluster.broker(2).start();
    cluster.runForMs(10_000);
    assertThat(cluster.read(2, "t")).containsExactly("a", "b", "c");
  }

  private void stop(int broker) {
    cluster.broker(broker).stop();
    cluster.await(() -> !cluster.broker(broker).isRunning());
  }
}
