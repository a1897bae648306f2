package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Syncs that a request waits for, on a disk that takes 5 ms for each and writes 125 MB/s. */
class SyncsBesideBusyLogsTest {
  private static final Map<String, String> NO_WRITE_BACK =
      Map.of("tidemark.log.writeback.bytes", "0");
  private static final List<Integer> ONE = List.of(1);

  private ClusterDriver cluster;

  @Test
  void aLargeAppendDoesNotWaitForAnotherLogsWriteBack() throws IOException {
    assertThat(longestAppendMs(Map.of())).isLessThan(2 * longestAppendMs(NO_WRITE_BACK));
  }

  @Test
  void aTransactionDoesNotWaitForWriteBack() throws IOException {
    assertThat(longestCommitMs(Map.of())).isLessThan(3 * longestCommitMs(NO_WRITE_BACK) / 2);
  }

  @Test
  void writeBackTakesSmallStepsOnlyBesideTransactions() throws IOException {
    start(Map.of(), 0);
    cluster.create("other", ONE, "flush.messages", ClusterDriver.UNSYNCED);
    var producer = startTransactions("other");
    assertThat(largestSyncBytes(1, () -> commit(producer, "other")))
        .isBetween(1_000_000L, 1_200_000L);
    cluster.runForMs(60_000);
    largestSyncBytes(1, () -> {}); // completes the step that has begun
    assertThat(largestSyncBytes(1, () -> {})).isGreaterThan(8_000_000);
  }

  @Test
  void aDiskWithSlowSyncsGoesBackToFullSteps() throws IOException {
    start(Map.of(), 0);
    cluster.create("other", ONE, "flush.messages", ClusterDriver.UNSYNCED);
    var producer = startTransactions("other");
    largestSyncBytes(20, () -> commit(producer, "other"));
    assertThat(largestSyncBytes(20, () -> commit(producer, "other"))).isGreaterThan(6_000_000);
  }

  @Test
  void smallStepsDoNotQueue() throws IOException {
    start(Map.of("tidemark.log.writeback.bytes", "80000"), 0);
    List<String> topics = IntStream.range(0, 8).mapToObj(i -> "busy" + i).toList();
    topics.forEach(topic -> cluster.create(topic, ONE, "flush.messages", ClusterDriver.UNSYNCED));
    startTransactions("busy");
    topics.forEach(topic -> write(topic, 10_000));
    cluster.runForMs(1_000);
    assertThat(topics)
        .filteredOn(topic -> cluster.leader(1, topic).log().syncs().syncedEndOffset() > 0)
        .hasSizeBetween(1, 4);
  }

  private long largestSyncBytes(long syncMs, Runnable besideWrites) {
    AtomicLong largest = new AtomicLong();
    cluster
        .faults(1)
        .syncCost(bytes -> {
          largest.accumulateAndGet(bytes, Math::max);
          cluster.cluster().scheduler.spend(syncMs * 1_000_000);
        });
    longestBesideWritesMs(100_000, besideWrites);
    return largest.get();
  }

  private void start(Map<String, String> settings, int syncedTopics) throws IOException {
    cluster = new ClusterDriver(1, 1, settings);
    cluster.create("busy", ONE, "flush.messages", ClusterDriver.UNSYNCED);
    for (int i = 0; i < syncedTopics; i++) {
      cluster.create("synced" + i, ONE, "flush.messages", "1");
      for (int warmUp = 0; warmUp < 4; warmUp++) {
        write("synced" + i, 1);
      }
    }
    cluster.faults(1).syncCost(bytes -> cluster.cluster().scheduler.spend(5_000_000 + 8 * bytes));
  }

  private void write(String topic, int bytes) {
    assertThat(cluster.produceAll(1, topic, "x".repeat(bytes))).isEqualTo(Errors.NONE);
  }

  private long longestBesideWritesMs(int bytes, Runnable action) {
    long longestMs = 0;
    for (int i = 0; i < 10_000_000 / bytes; i++) {
      write("busy", bytes);
      long startMs = cluster.nowMs();
      action.run();
      longestMs = Math.max(longestMs, cluster.nowMs() - startMs);
      cluster.runForMs(100);
    }
    return longestMs;
  }

  private long longestAppendMs(Map<String, String> settings) throws IOException {
    start(settings, 1);
    return longestBesideWritesMs(1_000_000, () -> write("synced0", 200_000));
  }

  private long longestCommitMs(Map<String, String> settings) throws IOException {
    start(settings, 0);
    var producer = startTransactions("busy");
    return longestBesideWritesMs(100_000, () -> commit(producer, "busy"));
  }

  private InitProducerIdResponseData startTransactions(String topic) {
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, ONE);
    cluster.runForMs(2_000);
    var producer = EmptyTransactions.initProducer(cluster);
    for (int warmUp = 0; warmUp < 4; warmUp++) {
      commit(producer, topic);
      cluster.runForMs(100);
    }
    return producer;
  }

  private void commit(InitProducerIdResponseData producer, String topic) {
    EmptyTransactions.addPartition(cluster, producer, topic);
    long end = cluster.endOffset(1, topic);
    var request =
        new EndTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(true);
    cluster.awaitResult(cluster.send(1, ApiKeys.END_TXN, (short) 3, request, any -> any));
    cluster.await(() -> cluster.leader(1, topic).log().syncs().durableEndOffset() > end);
  }
}
