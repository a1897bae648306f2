package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.junit.jupiter.api.Test;

/** A share partition gets on when offsets that nobody acknowledges fill its window of 100. */
class ShareWindowTest extends ShareGroupFixture {
  private ShareClient startWithSmallWindow(String... topicConfigs) throws IOException {
    start(1, Map.of("log.cleaner.backoff.ms", "500"), topicConfigs);
    configure("share.partition.max.record.locks", 100);
    return member("a");
  }

  /** Writes batches of 60 records, and then an abort marker. */
  private void abort(ShareClient client, int batches) {
    long startOffset = cluster.highWatermark(1, "t");
    client.coordinator(1, CoordinatorType.TRANSACTION, "txn");
    var producer =
        client.until(
            () ->
                client.call(
                    1,
                    new InitProducerIdRequestData()
                        .setTransactionalId("txn")
                        .setTransactionTimeoutMs(60_000),
                    InitProducerIdResponseData.class),
            one -> one.errorCode() == 0);
    for (int i = 0; i < batches; i++) {
      var request =
          ClusterDriver.produceRequest(
                  "t",
                  -1,
                  1_000,
                  MemoryRecords.withTransactionalRecords(
                      Compression.NONE,
                      producer.producerId(),
                      producer.producerEpoch(),
                      60 * i,
                      records(60, key -> "k")))
              .setTransactionalId("txn");
      request.topicData().iterator().next().setTopicId(cluster.topicId("t"));
      client.call(1, request, ProduceResponseData.class);
    }
    client.call(
        1,
        new EndTxnRequestData()
            .setTransactionalId("txn")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch()),
        EndTxnResponseData.class);
    cluster.await(() -> cluster.highWatermark(1, "t") == startOffset + 60L * batches + 1);
  }

  /** Ends the share partition, so that the next fetch loads the stored state. */
  private void restart(ShareClient client) {
    restart();
    client.crash();
  }

  private static List<String> next(ShareClient client) {
    return client.until(() -> client.fetch(1), all -> !all.isEmpty());
  }

  @Test
  void anAbortedTransactionLargerThanTheWindowIsPassedOver() throws IOException {
    ShareClient a = startWithSmallWindow();
    abort(a, 20);
    produce(1);

    assertThat(next(a)).containsExactly("1200-1201#1");
    assertThat(a.progress(1)).containsExactly(1200L, 2L);
  }

  @Test
  void anAbortedTransactionBehindAFailedRecordIsPassedOverAlsoAfterARestart() throws IOException {
    ShareClient a = startWithSmallWindow();
    produce(1);
    for (int count = 1; count <= 5; count++) {
      assertThat(next(a)).containsExactly("0-0#" + count);
      a.acknowledge(1, 0, 0, RELEASE);
    }
    abort(a, 20);
    produce(1);

    a.until(() -> a.fetch(1), all -> all.contains("1201-1202#1"));
    restart(a);
    a.until(() -> a.fetch(1), all -> all.contains("1201-1202#1"));
    a.acknowledge(1, 1201, 1202, ACCEPT);

    assertThat(a.progress(1)).containsExactly(0L, 1L);
  }

  @Test
  void aGroupCanStartInsideAnAbortedBatch() throws IOException {
    ShareClient a = startWithSmallWindow();
    abort(a, 1);
    produce(1);
    a.leave();
    assertThat(a.reset(30)).isEqualTo(Errors.NONE);

    assertThat(next(a.join())).containsExactly("60-61#1");
  }

  @Test
  void recordsFinishedBeforeARestartDoNotKeepTheWindowFull() throws IOException {
    ShareClient a = startWithSmallWindow();
    produce(150);
    assertThat(next(a)).containsExactly("0-149#1");
    a.acknowledge(1, 1, 149, ACCEPT);
    restart(a);
    produce(1);

    assertThat(next(a)).containsExactly("0-0#1");
    a.acknowledge(1, 0, 0, ACCEPT);
    assertThat(next(a)).containsExactly("150-150#1");
  }

  @Test
  void unfinishedRecordsThatAreDeletedDuringARestartArePassedOver() throws IOException {
    ShareClient a = startWithSmallWindow();
    produce(150);
    next(a);
    a.acknowledge(1, 10, 149, ACCEPT);
    restart(a);
    a.deleteRecordsBelow(20);
    produce(1);

    assertThat(next(a)).containsExactly("150-150#1");
  }

  @Test
  void releasedRecordsThatCompactionRemovesArePassedOver() throws IOException {
    ShareClient a =
        startWithSmallWindow(
            "cleanup.policy",
            "compact",
            "internal.segment.bytes",
            "22000",
            "min.cleanable.dirty.ratio",
            "0.01");
    // Compaction would keep an empty batch at either end of a segment.
    put(1, key -> "first");
    assertThat(next(a)).containsExactly("0-0#1");
    a.acknowledge(1, 0, 0, ACCEPT);
    put(150, key -> "k");
    assertThat(next(a)).containsExactly("1-150#1");
    a.acknowledge(1, 1, 150, RELEASE);
    put(150, key -> key == 0 ? "k" : "a" + key);
    put(150, key -> "b" + key);
    cluster.await(() -> cluster.leader(1, "t").log().compaction().cleanEndOffset() >= 300);

    assertThat(next(a)).containsExactly("151-300#1");
  }
}
