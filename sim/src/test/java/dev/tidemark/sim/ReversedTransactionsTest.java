package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.deleteRecords;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setState;
import static dev.tidemark.sim.LinkedClusters.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A transaction that is open at the old source when that becomes a mirror. */
class ReversedTransactionsTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;
  private InitProducerIdResponseData producer;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL);
    source.create(Topic.TRANSACTION_STATE_TOPIC_NAME, ALL);
    source.runForMs(2_000);
    producer = EmptyTransactions.initProducer(source);
    EmptyTransactions.addPartition(source, producer, T);
    assertThat(produce(0, "first")).isEqualTo(Errors.NONE);
  }

  private Errors produce(int sequence, String value) {
    var record =
        new SimpleRecord(source.broker(1).machine().clock().wallMs(), value.getBytes(UTF_8));
    var batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE, producer.producerId(), producer.producerEpoch(), sequence, record);
    var request = ClusterDriver.produceRequest(T, -1, 5_000, batch).setTransactionalId("id");
    var response =
        (ProduceResponseData)
            source.awaitResult(
                source.send(
                    source.state(T).leader, ApiKeys.PRODUCE, (short) 9, request, any -> any));
    return Errors.forCode(
        response.responses().iterator().next().partitionResponses().get(0).errorCode());
  }

  private Errors commit() {
    var request =
        new EndTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(true);
    var response =
        (EndTxnResponseData)
            source.awaitResult(source.send(1, ApiKeys.END_TXN, (short) 3, request, any -> any));
    return Errors.forCode(response.errorCode());
  }

  private void promoteAndReverse() {
    both.createMirror(T);
    mirror.await(() -> ALL.stream().allMatch(id -> mirror.highWatermark(id, T) == 1));
    awaitLeader(mirror, T);
    setState(mirror, T, "writable");
    write(mirror, T, "b");
    both.reverse(T);
    both.awaitEqual(T);
  }

  @Test
  void itsCommitIsRejectedOnceThePromotionHasAbortedIt() throws IOException {
    promoteAndReverse();

    assertThat(commit()).as("%s", records(source, 1, T)).isNotEqualTo(Errors.NONE);
  }

  @Test
  void itDoesNotCommitWithoutItsFirstRecordsAfterTheFailBack() throws IOException {
    promoteAndReverse();
    setState(mirror, T, "fenced");
    setState(source, T, "writable");
    produce(1, "second"); // a new leader rejects an unknown producer once

    List<Errors> errors = List.of(produce(1, "second"), commit());
    source.runForMs(1_000);

    assertThat(errors).as("%s", records(source, 1, T)).anyMatch(error -> error != Errors.NONE);
  }

  @Test
  void itEndsAlthoughTheMirrorWasEmptyAtItsPromotion() {
    deleteRecords(source, T, 1);
    promoteAndReverse();

    source.runForMs(120_000); // twice the transaction's timeout

    PartitionLeader leader = awaitLeader(source, T);
    assertThat(leader.lastStableOffset()).isEqualTo(leader.highWatermark());
  }
}
