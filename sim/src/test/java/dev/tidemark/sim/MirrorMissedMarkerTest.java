package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A mirror pauses within a transaction, which its source then aborts and compacts. */
class MirrorMissedMarkerTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;
  private InitProducerIdResponseData producer;
  private long timestampMs = 1_700_000_000_000L;

  private void pauseWhileTheSourceCompacts(int deleteRetentionMs) throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    String[] configs =
        ("cleanup.policy compact segment.ms 60000 min.cleanable.dirty.ratio 0.01"
                + " delete.retention.ms "
                + deleteRetentionMs)
            .split(" ");
    source.create(T, ALL, configs);
    source.create(Topic.TRANSACTION_STATE_TOPIC_NAME, ALL);
    both.createMirror(T, configs);
    source.runForMs(2_000);
    producer = EmptyTransactions.initProducer(source);
    produceInTransaction("aborted");
    both.awaitEqual(T);
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);

    endTransaction(false);
    producer = EmptyTransactions.initProducer(source);
    produceInTransaction("committed");
    endTransaction(true);
    for (int pass = 0; pass < 4; pass++) {
      timestampMs += 100_000;
      assertThat(
              source.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record("roll"))))
          .isEqualTo(Errors.NONE);
      source.runForMs(25_000);
    }
    assertThat(records(source, 1, T)).doesNotContain("0:aborted");
    setLink(mirror, LinkConfig.RATE, null);
  }

  private SimpleRecord record(String text) {
    return new SimpleRecord(timestampMs, text.getBytes(UTF_8), text.getBytes(UTF_8));
  }

  private void produceInTransaction(String text) {
    EmptyTransactions.addPartition(source, producer, T);
    var batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE, producer.producerId(), producer.producerEpoch(), 0, record(text));
    call(ClusterDriver.produceRequest(T, -1, 5_000, batch).setTransactionalId("id"), 9);
  }

  private void endTransaction(boolean commits) {
    call(
        new EndTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(commits),
        3);
    source.runForMs(1_000);
  }

  private void call(ApiMessage request, int version) {
    source.awaitResult(
        source.send(1, ApiKeys.forId(request.apiKey()), (short) version, request, any -> any));
  }

  @Test
  void theMirrorStopsBeforeALaterCommitWouldIncludeTheAbortedRecords() throws IOException {
    pauseWhileTheSourceCompacts(1_000);
    assertThat(records(source, 1, T)).contains("2:committed").doesNotContain("1:ABORT");

    mirror.runForMs(10_000);

    assertThat(awaitLeader(mirror, T).lastStableOffset()).isZero();
    assertThat(both.awaitProblem(T, MirrorProblem.Kind.DIVERGED).message())
        .contains("from offset 0", "delete.retention.ms");
  }

  @Test
  void theMirrorGoesOnIfTheSourceStillHasTheMarker() throws IOException {
    pauseWhileTheSourceCompacts(600_000);

    mirror.await(() -> awaitLeader(mirror, T).lastStableOffset() == source.endOffset(1, T));

    assertThat(records(mirror, 1, T)).contains("1:ABORT", "2:committed");
  }
}
