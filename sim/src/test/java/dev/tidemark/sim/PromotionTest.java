package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.lostTails;
import static dev.tidemark.sim.LinkedClusters.setState;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A promoted mirror takes writes, and the old source can follow it. */
class PromotionTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL);
    both.createMirror(T);
  }

  private static List<String> values(ClusterDriver cluster, int id) throws IOException {
    List<String> values = new ArrayList<>();
    for (var batch :
        MemoryRecords.readableRecords(ReplicaLog.read(cluster.broker(id).metadataLogDir(), T, 0))
            .batches()) {
      batch.forEach(record ->
          values.add(
              batch.isControlBatch()
                  ? ControlRecordType.parse(record.key()).name()
                  : StandardCharsets.UTF_8.decode(record.value()).toString()));
    }
    return values;
  }

  private void openTransaction() {
    source.create(Topic.TRANSACTION_STATE_TOPIC_NAME, ALL);
    source.runForMs(2_000);
    var producer = EmptyTransactions.initProducer(source);
    EmptyTransactions.addPartition(source, producer, T);
    var record =
        new SimpleRecord(
            source.broker(1).machine().clock().wallMs(), "open".getBytes(StandardCharsets.UTF_8));
    var request =
        ClusterDriver.produceRequest(
            T,
            -1,
            5_000,
            MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.producerId(), producer.producerEpoch(), 0, record));
    source.awaitResult(
        source.send(1, ApiKeys.PRODUCE, (short) 9, request.setTransactionalId("id"), any -> any));
    both.awaitEqual(T);
    assertThat(mirror.highWatermark(1, T)).isEqualTo(1);
    assertThat(mirror.leader(1, T).lastStableOffset()).isZero();
  }

  @Test
  void aProducerIdOfTheSourceMeansNothingAfterAPromotionAndARestart() throws IOException {
    assertThat(source.produceNext(1, T, 0, "there")).isEqualTo(Errors.NONE);
    both.awaitEqual(T);
    setState(mirror, T, "writable");
    mirror.await(() -> mirror.role(2, T).link().isPromoted());
    mirror.broker(2).kill();
    mirror.broker(2).start();
    mirror.await(() -> mirror.role(2, T) != null);

    assertThat(mirror.role(2, T).log().producers().count()).isZero();
    assertThat(mirror.produceNext(1, T, 0, "here")).isEqualTo(Errors.NONE);
    assertThat(values(mirror, 1)).containsExactly("there", "here");
  }

  @Test
  void laterLeadersKeepTheNewProducers() throws IOException {
    write(source, T, "there");
    both.awaitEqual(T);
    setState(mirror, T, "writable");
    mirror.produceNext(1, T, 0, "here");
    mirror.broker(1).kill();
    mirror.await(() -> mirror.leads(2, T));

    assertThat(mirror.produceNext(2, T, 0, "here")).isEqualTo(Errors.NONE);
    assertThat(values(mirror, 2)).containsExactly("there", "here");
  }

  @Test
  void aPromotionAbortsTheOpenTransactions() throws IOException {
    openTransaction();
    setState(mirror, T, "writable");
    mirror.await(() -> mirror.role(3, T).lastStableOffset() == 3);

    assertThat(values(mirror, 3)).containsExactly("open", "ABORT", "LEADER_CHANGE");
    assertThat(mirror.role(3, T).log().abortedTransactions(0, 3)).hasSize(1);
  }

  /** {@code keptBatches} of "open", the abort marker and the promotion marker survive. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aPromotionThatAnOutageHasUndoneIsRepeated(int keptBatches) throws IOException {
    openTransaction();
    setState(mirror, T, "writable");
    mirror.await(() -> mirror.highWatermark(3, T) == 3);
    for (int id : ALL) {
      String name = "00000000000000000000.log";
      Directory dir = mirror.broker(id).directoryOf("t-0");
      byte[] bytes = dir.readAll(name);
      int kept = 0;
      var batches = MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batchIterator();
      for (int i = 0; i < keptBatches; i++) {
        kept += batches.next().sizeInBytes();
      }
      mirror.broker(id).powerLoss();
      dir = mirror.broker(id).directoryOf("t-0");
      dir.create();
      dir.writeAtomically(
          "partition.metadata",
          ("version: 0\ntopic_id: " + mirror.topicId(T) + "\n").getBytes(StandardCharsets.UTF_8));
      dir.writeAtomically(name, Arrays.copyOf(bytes, kept));
    }
    ALL.forEach(id -> mirror.broker(id).start());
    mirror.cluster().awaitReady();

    PartitionLeader leader = awaitLeader(mirror, T);
    assertThat(values(mirror, leader.brokerId())).containsExactly("open", "ABORT", "LEADER_CHANGE");
    assertThat(leader.log().producers().count()).isZero();
  }

  @Test
  void aFencedTopicTakesNoWritesUntilTheFenceIsLifted() {
    setState(source, T, "fenced");
    assertThat(write(source, T, "a")).isEqualTo(Errors.POLICY_VIOLATION);

    setState(source, T, "writable");
    assertThat(write(source, T, "a")).isEqualTo(Errors.NONE);
  }

  @Test
  void theOldSourceTruncatesExactlyWhatAForcedPromotionHasLostAndCanTakeOverAgain()
      throws IOException {
    write(source, T, "a");
    both.awaitEqual(T);
    both.cut();
    source.runForMs(1_000);
    write(source, T, "lost");
    source.broker(1).kill();
    source.await(() -> source.leads(2, T));
    write(source, T, "lost too");
    setState(mirror, T, "writable");
    write(mirror, T, "b", "c", "d");
    source.heal();

    both.reverse(T);
    source.await(() -> source.endOffset(3, T) == 4);
    source.broker(1).start();
    both.awaitEqual(T);

    assertThat(values(source, 1)).containsExactly("a", "b", "c", "d");
    assertThat(lostTails(source, 2, T))
        .singleElement()
        .satisfies(tail -> assertThat(tail.removed().records()).isEqualTo(2));
    assertThat(lostTails(source, 1, T)).hasSize(1);

    setState(mirror, T, "fenced");
    setState(source, T, "writable");
    assertThat(write(source, T, "e")).isEqualTo(Errors.NONE);
    assertThat(source.state(T).leaderEpoch).isGreaterThan(mirror.state(T).leaderEpoch);
  }

  private void promoteWithAProducer() {
    source.produceNext(1, T, 0, "there");
    both.awaitEqual(T);
    setState(mirror, T, "writable");
  }

  /** The source's producer id and sequence are appended once. */
  private static void assertNewProducerAt(ClusterDriver cluster, long offset) {
    int leader = awaitLeader(cluster, T).brokerId();
    assertThat(cluster.endOffset(leader, T)).isEqualTo(offset);
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(cluster.produceNext(leader, T, 0, "here")).isEqualTo(Errors.NONE);
      assertThat(cluster.endOffset(leader, T)).isEqualTo(offset + 1);
    }
  }

  @Test
  void aClusterThatMayHaveOlderBrokersAppendsTheMarker() {
    assertThat(mirror.setFeature("tidemark.version", 3)).isEqualTo(Errors.NONE);
    promoteWithAProducer();

    assertNewProducerAt(mirror, 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void deletedRecordsAndARestartBringNoProducerBack(int startOffset) {
    promoteWithAProducer();
    write(mirror, T, "plain");
    LinkedClusters.deleteRecords(mirror, T, startOffset);
    mirror.runForMs(10_000);

    ALL.forEach(id -> mirror.broker(id).kill());
    ALL.forEach(id -> mirror.broker(id).start());
    mirror.runForMs(15_000);
    mirror.disconnectAll();

    assertNewProducerAt(mirror, 2);
  }

  @Test
  void truncatingAllNewRecordsBringsNoProducerBack() {
    promoteWithAProducer();
    List.of(2, 3).forEach(id -> mirror.cut(1, id));
    mirror.awaitResult(mirror.produce(1, T, 1, 1_000, "truncated"));
    mirror.broker(1).kill();
    mirror.await(() -> mirror.leads(2, T));
    mirror.heal();
    mirror.broker(1).start();
    mirror.await(() -> mirror.isUnfenced(1) && mirror.isr(T).size() == 3);

    mirror.elect(T);
    mirror.await(() -> mirror.leads(1, T));

    assertNewProducerAt(mirror, 1);
  }

  @Test
  void aMirrorOfAPromotedTopicForgetsTheProducersAtEachPromotion() {
    promoteWithAProducer();
    write(mirror, T, "plain");
    both.reverse(T);
    both.awaitEqual(T);
    assertThat(ALL).allMatch(id -> source.role(id, T).log().producers().isEmpty());
    assertNewProducerAt(mirror, 2);
    both.awaitEqual(T);

    setState(source, T, "writable");

    assertNewProducerAt(source, 3);
  }

  @Test
  void olderBrokersCannotBeAdmittedAfterAPromotionWithoutAMarker() {
    promoteWithAProducer();

    assertThat(mirror.setFeature("tidemark.version", 3)).isEqualTo(Errors.INVALID_UPDATE_VERSION);
  }
}
