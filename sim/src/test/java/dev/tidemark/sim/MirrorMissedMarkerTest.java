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
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** A compacted mirror has the start of a transaction whose marker its source no longer has. */
class MirrorMissedMarkerTest {
  private static final String T = "t";
  private static final int DAY_MS = 86_400_000;

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;
  private InitProducerIdResponseData producer;
  private long timestampMs = 1_700_000_000_000L;

  /** Returns the topic's configs. */
  private String[] startSource(String policy, int deleteRetentionMs, List<Integer> replicas)
      throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    String[] configs =
        ("cleanup.policy "
                + policy
                + " retention.ms -1 segment.ms 60000 min.cleanable.dirty.ratio 0.0000001"
                + " min.insync.replicas 1 unclean.leader.election.enable true delete.retention.ms "
                + deleteRetentionMs)
            .split(" ");
    source.create(T, replicas, configs);
    source.create(Topic.TRANSACTION_STATE_TOPIC_NAME, ALL);
    source.runForMs(2_000);
    return configs;
  }

  private void beginTransaction() {
    producer = EmptyTransactions.initProducer(source);
    produceInTransaction("first");
  }

  private void loseTheMarkerInAnUncleanElection() {
    source.broker(3).kill();
    source.await(() -> source.isr(T).size() == 1);
    endTransaction(true);
    source.runForMs(2_000);
    source.broker(2).kill();
    source.broker(3).start();
    source.await(() -> source.state(T).leader == 3);
    source.broker(2).start();
    source.runForMs(20_000);
  }

  private void startWithOpenTransaction(int deleteRetentionMs, List<Integer> replicas)
      throws IOException {
    String[] configs = startSource("compact", deleteRetentionMs, replicas);
    both.createMirror(T, configs);
    beginTransaction();
    mirror.await(() -> ALL.stream().allMatch(id -> mirror.highWatermark(id, T) == 1));
  }

  private void pauseWhileTheSourceCompacts(int deleteRetentionMs) throws IOException {
    startWithOpenTransaction(deleteRetentionMs, ALL);
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    endTransaction(false);
    commitInNewEpoch();
    compact(source);
    assertThat(records(source, 1, T)).doesNotContain("0:first");
    setLink(mirror, LinkConfig.RATE, null);
  }

  private void commitInNewEpoch() {
    producer = EmptyTransactions.initProducer(source);
    produceInTransaction("committed");
    endTransaction(true);
  }

  private void compact(ClusterDriver cluster) {
    for (int pass = 0; pass < 4; pass++) {
      timestampMs += 100_000;
      put(cluster, "roll");
      cluster.runForMs(25_000);
    }
  }

  private void put(ClusterDriver cluster, String text) {
    var batch = MemoryRecords.withRecords(Compression.NONE, record(text));
    assertThat(cluster.produceAll(awaitLeader(cluster, T).brokerId(), T, batch))
        .isEqualTo(Errors.NONE);
  }

  private SimpleRecord record(String text) {
    return new SimpleRecord(timestampMs, text.getBytes(UTF_8), text.getBytes(UTF_8));
  }

  private void produceInTransaction(String text) {
    EmptyTransactions.addPartition(source, producer, T);
    var batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE, producer.producerId(), producer.producerEpoch(), 0, record(text));
    var request = ClusterDriver.produceRequest(T, -1, 5_000, batch).setTransactionalId("id");
    call(awaitLeader(source, T).brokerId(), request, 9);
  }

  private void endTransaction(boolean commits) {
    call(
        1,
        new EndTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(commits),
        3);
    source.runForMs(1_000);
  }

  private void call(int broker, ApiMessage request, int version) {
    source.awaitResult(
        source.send(broker, ApiKeys.forId(request.apiKey()), (short) version, request, any -> any));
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
  void theMirrorStopsThoughTheSourcesNextLeaderStillHasTheTransaction() throws IOException {
    startWithOpenTransaction(1_000, List.of(2, 3));
    source.configure(ConfigResource.Type.BROKER, "3", "log.cleaner.io.max.bytes.per.second", "1");
    source.runForMs(16_000);
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    endTransaction(false);
    for (int i = 0; i < 20; i++) {
      put(source, i + "x".repeat(200_000));
    }
    commitInNewEpoch();
    compact(source); // a comparison waits for the stalled cleaner first
    compact(source);
    assertThat(records(source, 2, T)).doesNotContain("1:ABORT");
    setLink(mirror, LinkConfig.RATE, "100000");
    mirror.await(() -> mirror.highWatermark(1, T) > 2);
    setLink(mirror, LinkConfig.RATE, "0");
    source.broker(2).kill();
    source.await(() -> source.state(T).leader == 3);
    assertThat(records(source, 3, T)).contains("0:first", "1:ABORT");

    setLink(mirror, LinkConfig.RATE, null);

    both.awaitProblem(T, MirrorProblem.Kind.DIVERGED);
    assertThat(awaitLeader(mirror, T).lastStableOffset()).isZero();
  }

  @Test
  void theMirrorGoesOnIfTheSourceStillHasTheMarker() throws IOException {
    pauseWhileTheSourceCompacts(600_000);

    mirror.await(() -> awaitLeader(mirror, T).lastStableOffset() == source.endOffset(1, T));

    assertThat(records(mirror, 1, T)).contains("1:ABORT", "2:committed");
  }

  @Test
  void anOldSourceStopsIfThePromotionsAbortMarkerIsGone() throws IOException {
    startWithOpenTransaction(1_000, ALL);
    ALL.forEach(id -> source.broker(id).kill());
    LinkedClusters.setState(mirror, T, "writable");
    compact(mirror);
    assertThat(records(mirror, 1, T)).doesNotContain("0:first", "1:ABORT");
    ALL.forEach(id -> source.broker(id).start());
    source.runForMs(3_000);

    both.reverse(T);
    source.runForMs(10_000);

    var leader = awaitLeader(source, T);
    assertThat(leader.lastStableOffset()).isZero();
    assertThat(source.broker(leader.brokerId()).insight().mirror(T, 0).hasStopped()).isTrue();
  }

  @Test
  void theMirrorFollowsASourceThatLostTheMarkerInAnUncleanElection() throws IOException {
    startWithOpenTransaction(600_000, List.of(2, 3));
    put(source, "other");
    loseTheMarkerInAnUncleanElection();

    commitInNewEpoch();
    mirror.runForMs(5_000);

    assertThat(records(mirror, 1, T)).contains("2:committed").isEqualTo(records(source, 3, T));
  }

  @Test
  void theRemovalOfSuchATransactionsCopiedBatchDoesNotStopTheMirror() throws IOException {
    startWithOpenTransaction(DAY_MS, List.of(2, 3));
    put(source, "other");
    loseTheMarkerInAnUncleanElection();
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    commitInNewEpoch();
    for (String key : List.of("first", "second", "third")) {
      timestampMs += 100_000;
      put(source, key);
      source.runForMs(25_000);
    }
    assertThat(records(source, 3, T)).doesNotContain("0:first");

    setLink(mirror, LinkConfig.RATE, null);
    mirror.runForMs(10_000);

    assertThat(awaitLeader(mirror, T).lastStableOffset()).isEqualTo(source.endOffset(3, T));
  }

  @Test
  void aGapBeforeSuchATransactionDoesNotStopTheMirror() throws IOException {
    startSource("compact", DAY_MS, List.of(2, 3));
    for (int i = 0; i < 3; i++) {
      put(source, "roll");
    }
    compact(source);
    both.createMirror(T, "cleanup.policy", "compact");
    beginTransaction();
    put(source, "other");
    mirror.runForMs(5_000);
    loseTheMarkerInAnUncleanElection();

    commitInNewEpoch();
    mirror.runForMs(5_000);

    assertThat(awaitLeader(mirror, T).lastStableOffset()).isEqualTo(source.endOffset(3, T));
  }

  @Test
  void aNewMirrorCopiesSuchATransactionAfterTheSourceHasCompacted() throws IOException {
    startSource("compact", DAY_MS, List.of(2, 3));
    beginTransaction();
    put(source, "roll");
    put(source, "roll");
    loseTheMarkerInAnUncleanElection();
    for (int i = 0; i < 12; i++) { // so that the two producer epochs come in different responses
      put(source, i + "x".repeat(200_000));
    }
    commitInNewEpoch();
    compact(source);

    both.createMirror(T, "cleanup.policy", "compact");
    mirror.runForMs(20_000);

    assertThat(awaitLeader(mirror, T).lastStableOffset()).isEqualTo(source.endOffset(3, T));
  }

  @Test
  void anOpenTransactionWhoseRecordsAreDeletedDoesNotStopAReversal() throws IOException {
    String[] configs = startSource("compact,delete", DAY_MS, ALL);
    beginTransaction();
    put(source, "kept");
    LinkedClusters.deleteRecords(source, T, 1);
    both.createMirror(T, configs);
    mirror.runForMs(5_000);
    both.cut();
    put(source, "lost");
    timestampMs += 100_000;
    put(source, "lost in the next segment");
    LinkedClusters.setState(mirror, T, "writable");
    put(mirror, "new");
    source.heal();

    both.reverse(T);
    source.runForMs(30_000);

    assertThat(awaitLeader(source, T).lastStableOffset()).isEqualTo(mirror.endOffset(1, T));
  }

  @Test
  void theNextLeaderStopsTooAndItsPromotionAbortsTheTransaction() throws IOException {
    pauseWhileTheSourceCompacts(1_000);
    both.awaitProblem(T, MirrorProblem.Kind.DIVERGED);
    mirror.broker(awaitLeader(mirror, T).brokerId()).kill();
    mirror.runForMs(20_000);
    both.awaitProblem(T, MirrorProblem.Kind.DIVERGED);

    LinkedClusters.setState(mirror, T, "writable");
    mirror.runForMs(2_000);

    assertThat(records(mirror, awaitLeader(mirror, T).brokerId(), T))
        .containsSequence("0:first", "1:ABORT");
  }

  @Test
  void anOldSourceStopsIfItLacksAMarkerFromBeforeAnUnmarkedPromotion() throws IOException {
    startWithOpenTransaction(1_000, List.of(2, 3));
    source.broker(3).kill();
    source.await(() -> source.isr(T).size() == 1);
    endTransaction(false);
    mirror.await(() -> mirror.highWatermark(1, T) == 2);
    LinkedClusters.setState(mirror, T, "writable");
    source.broker(2).kill();
    source.broker(3).start();
    source.await(() -> source.state(T).leader == 3);
    compact(mirror);
    assertThat(records(mirror, 1, T)).doesNotContain("0:first", "1:ABORT");

    both.reverse(T);
    source.runForMs(10_000);

    assertThat(awaitLeader(source, T).lastStableOffset()).isZero();
    assertThat(source.broker(3).insight().mirror(T, 0).hasStopped()).isTrue();
  }
}
