package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Broker 1's replica of a compacted partition, the operations that change its files, and what it
 * must hold after a crash. An operation returns as soon as its result is visible, so its background
 * work overlaps the next one.
 */
final class SweptReplica {
  private static final String TOPIC = "t";
  private static final long PRODUCER = 7;
  private static final long TRANSACTIONAL_PRODUCER = 8;
  private static final String NEVER_MS = "86400000";
  private static final long CHECKPOINT_MS = 1_000;
  private static final Map<String, String> BROKER_CONFIGS =
      Map.of(
          "log.dirs", "data,other",
          "broker.session.timeout.ms", "2000",
          "broker.heartbeat.interval.ms", "500",
          "replica.lag.time.max.ms", "2000",
          "replica.high.watermark.checkpoint.interval.ms", String.valueOf(CHECKPOINT_MS),
          "log.cleaner.backoff.ms", "200",
          "log.retention.check.interval.ms", "300",
          "tidemark.journal.bytes", "1048576");

  /** The replica's role at the start. */
  enum Role {
    LEADER,
    FOLLOWER,
    ONLY_REPLICA
  }

  private final ClusterDriver cluster;
  private final WrittenRecords written = new WrittenRecords();
  private final List<Integer> replicas;
  private final boolean isSynced;

  /** The offset of each producer's batches, by sequence number. */
  private final List<Long> idempotentOffsets = new ArrayList<>();

  private final List<Long> transactionalOffsets = new ArrayList<>();

  private long timestampMs = 1_700_000_000_000L;
  private int values;

  private long acknowledgedEnd;
  private long acknowledgedStart;
  private long highestAllowedStart;

  /** False while the cluster does not rely on this replica. */
  private boolean isInSync = true;

  SweptReplica(long seed, Role role, boolean isSynced) throws IOException {
    this.isSynced = isSynced;
    this.replicas =
        switch (role) {
          case LEADER -> List.of(1, 2);
          case FOLLOWER -> List.of(2, 1);
          case ONLY_REPLICA -> List.of(1);
        };
    this.cluster = new ClusterDriver(seed, replicas.size(), BROKER_CONFIGS);
    cluster.create(
        TOPIC,
        replicas,
        ("min.insync.replicas 1 cleanup.policy compact,delete retention.ms -1 segment.ms 1000"
                + " delete.retention.ms 0 min.cleanable.dirty.ratio 0 file.delete.delay.ms 100"
                + " min.compaction.lag.ms "
                + NEVER_MS
                + " flush.messages "
                + (isSynced ? 1 : Long.MAX_VALUE))
            .split(" "));
    awaitFullIsr();
    append();
    abortTransaction();
    append();
  }

  DiskFaults disk() {
    return cluster.faults(1);
  }

  /** Writes a key that stays, one that is overwritten and one that is deleted, across a roll. */
  void append() {
    String deleted = "deleted" + values;
    put("kept" + values, nextValue());
    put(deleted, nextValue());
    roll();
    put(deleted, null);
  }

  void abortTransaction() {
    transactionalOffsets.add(leaderLog().logEndOffset());
    MemoryRecords batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            TRANSACTIONAL_PRODUCER,
            (short) 0,
            transactionalOffsets.size() - 1,
            nextRecord("kept0", nextValue()));
    PartitionLeader leader = cluster.leader(leader(), TOPIC);
    // A Produce request would need a coordinator to verify the transaction.
    cluster.broker(leader()).onDataShard(() -> append(leader, batch));
    cluster.await(() -> leader.highWatermark() > lastTransactionOffset());
    roll();
    writeAbortMarker();
  }

  /** Runs the cleaner twice, so that tombstones go too. */
  void compact() {
    configure("min.compaction.lag.ms", "0");
    for (int pass = 0; pass < 2; pass++) {
      roll();
      long sealedEnd = acknowledgedEnd - 1;
      cluster.await(
          () -> isCompactedTo(leader(), sealedEnd) && (!isInSync || isCompactedTo(1, sealedEnd)));
    }
    configure("min.compaction.lag.ms", NEVER_MS);
  }

  /** Moves the log start offset into a segment. */
  void deleteRecords() {
    put("kept" + values, nextValue());
    highestAllowedStart = acknowledgedEnd - 1;
    var request =
        AdminRequests.deleteRecords(TOPIC, 0, highestAllowedStart)
            .setTimeoutMs(isInSync ? 5_000 : 0);
    var response = call(request, 2, DeleteRecordsResponseData.class);
    if (isInSync) {
      assertThat(response.topics().find(TOPIC).partitions().find(0).errorCode()).isZero();
      acknowledgedStart = highestAllowedStart;
    }
  }

  void applyRetention() {
    roll();
    highestAllowedStart = acknowledgedEnd - 1;
    configure("retention.bytes", "1");
    cluster.await(() -> log(1).logStartOffset() == highestAllowedStart);
    configure("retention.bytes", "-1");
  }

  void moveToOtherLogDir() {
    boolean wasInFirst = cluster.hasDirectory(1, TOPIC);
    cluster.move(1, TOPIC, wasInFirst ? "/other" : "/data");
    cluster.await(() -> cluster.hasDirectory(1, TOPIC) != wasInFirst);
    awaitFullIsr();
  }

  void awaitCheckpoint() {
    cluster.runForMs(CHECKPOINT_MS);
  }

  void stop() {
    node().stop();
    cluster.await(node()::isStopped);
  }

  void restart() {
    stop();
    node().start();
    awaitFullIsr();
  }

  void killAndRestart() {
    node().kill();
    node().start();
    awaitFullIsr();
  }

  /** Leads, takes records that the next leader lacks, and removes them again. */
  void truncate() {
    elect(1);
    cluster.cut(1, 2);
    for (int i = 0; i < 2; i++) {
      produce(1, MemoryRecords.withRecords(Compression.NONE, nextRecord("diverged", nextValue())));
      timestampMs += 2_000;
    }
    awaitCheckpoint();
    node().kill();
    awaitFailover();
    isInSync = false;
    append();
    node().start();
    cluster.heal();
    awaitFullIsr();
  }

  void fallBehindLogStart() {
    whileAway(this::deleteRecords);
  }

  void missTombstones() {
    put("kept0", nextValue());
    whileAway(() -> {
      put("kept0", null);
      compact();
    });
  }

  private void whileAway(Runnable change) {
    elect(2);
    isInSync = false;
    cluster.cut(1, 2);
    append();
    change.run();
    cluster.heal();
    awaitFullIsr();
  }

  /** Checks the replica as it opens, with no help from its peer, and again after more work. */
  void losePowerAndCheck(long seed) {
    node().machine().disk().powerLoss(seed); // or the same writes would survive in each run
    node().powerLoss();
    cluster.disconnectAll();
    if (replicas.size() > 1) {
      cluster.cut(1, 2);
      awaitFailover();
    }
    node().start();
    cluster.await(node()::isReady);
    cluster.await(() -> cluster.role(1, TOPIC) != null);
    checkOpenedLog();

    cluster.heal();
    configure("retention.bytes", "-1");
    awaitFullIsr();
    elect(1);
    if (replicas.size() > 1) {
      assertThat(log(1).logEndOffset())
          .as("the end after rejoining")
          .isGreaterThanOrEqualTo(acknowledgedEnd);
    }
    written.truncateTo(log(1).logEndOffset());
    checkCompleteLog();
    resumeProducers();
    append();
    abortTransaction();
    compact();
    checkCompleteLog();
    assertThat(cluster.cluster().failures()).isEmpty();
  }

  private void checkOpenedLog() {
    PartitionLog log = log(1);
    written.assertNothingInvented(log);
    if (isInSync) {
      assertThat(log.logStartOffset())
          .as("the log start offset")
          .isBetween(acknowledgedStart, highestAllowedStart);
      assertThat(log.logEndOffset())
          .as("the log end offset")
          .isGreaterThanOrEqualTo(isSynced ? acknowledgedEnd : 0);
      written.assertSameState(log, Math.min(log.logEndOffset(), acknowledgedEnd));
    }
    for (String logDir : List.of("data", "other")) {
      assertThat(node().machine().disk().peek(logDir).names())
          .as("a crash is no damage")
          .noneMatch(name -> name.endsWith("-damaged"));
    }
  }

  private void checkCompleteLog() {
    for (int id : replicas) {
      assertThat(log(id).logStartOffset())
          .as("the log start offset of broker %d", id)
          .isBetween(acknowledgedStart, highestAllowedStart);
      written.assertSameState(log(id), leaderLog().logEndOffset());
      assertThat(cluster.broker(id).insight().differences()).isEmpty();
    }
  }

  /** The next write fails unless the producer state fits the log, which may have the last batch. */
  private void resumeProducers() {
    long endOffset = log(1).logEndOffset();
    idempotentOffsets.removeIf(offset -> offset >= endOffset);
    transactionalOffsets.removeIf(offset -> offset >= endOffset);
    if (!transactionalOffsets.isEmpty() && !written.isAborted(lastTransactionOffset())) {
      assertThat(log(1).lastStableOffset(endOffset))
          .as("the last stable offset")
          .isEqualTo(lastTransactionOffset());
      writeAbortMarker();
    }
  }

  private long lastTransactionOffset() {
    return transactionalOffsets.get(transactionalOffsets.size() - 1);
  }

  private void roll() {
    timestampMs += 2_000;
    put("overwritten", nextValue());
  }

  private String nextValue() {
    return "v" + values++;
  }

  private SimpleRecord nextRecord(String key, @Nullable String value) {
    written.add(new WrittenRecords.Entry(leaderLog().logEndOffset(), key, value));
    return new SimpleRecord(timestampMs, Utils.utf8(key), value == null ? null : Utils.utf8(value));
  }

  private void put(String key, @Nullable String value) {
    idempotentOffsets.add(leaderLog().logEndOffset());
    produce(
        -1,
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            PRODUCER,
            (short) 0,
            idempotentOffsets.size() - 1,
            nextRecord(key, value)));
  }

  private void produce(int acks, MemoryRecords batch) {
    long offset = leaderLog().logEndOffset();
    var request = ClusterDriver.produceRequest(TOPIC, acks, 20_000, batch);

    var result =
        call(request, 9, ProduceResponseData.class)
            .responses()
            .iterator()
            .next()
            .partitionResponses()
            .get(0);
    assertThat(Errors.forCode(result.errorCode()))
        .as("the write at offset %d", offset)
        .isEqualTo(Errors.NONE);
    assertThat(result.baseOffset()).as("the offset of a new record").isEqualTo(offset);
    if (acks == -1) {
      acknowledgedEnd = offset + 1;
    }
  }

  private static void append(PartitionLeader leader, MemoryRecords batch) {
    try {
      var _ = leader.append(batch.buffer(), AppendOrigin.CLIENT);
    } catch (AppendRejectedException | IOException e) {
      throw new AssertionError(e);
    }
  }

  private void writeAbortMarker() {
    long offset = leaderLog().logEndOffset();
    written.abort(lastTransactionOffset(), offset);
    var topic = new WritableTxnMarkerTopic().setName(TOPIC).setPartitionIndexes(List.of(0));
    var marker =
        new WritableTxnMarker().setProducerId(TRANSACTIONAL_PRODUCER).setTopics(List.of(topic));
    var response =
        call(
            new WriteTxnMarkersRequestData().setMarkers(List.of(marker)),
            1,
            WriteTxnMarkersResponseData.class);
    assertThat(response.markers().get(0).topics().get(0).partitions().get(0).errorCode()).isZero();
    acknowledgedEnd = offset + 1;
  }

  private <T> T call(ApiMessage request, int version, Class<T> type) {
    return type.cast(
        cluster.awaitResult(
            cluster.send(
                leader(),
                ApiKeys.forId(request.apiKey()),
                (short) version,
                request,
                response -> response)));
  }

  private void configure(String key, String value) {
    assertThat(cluster.configure(ConfigResource.Type.TOPIC, TOPIC, key, value))
        .isEqualTo(Errors.NONE);
    replicas.forEach(cluster::awaitMetadata);
  }

  private void elect(int id) {
    if (leader() != id) {
      cluster.reassign(TOPIC, List.of(id, leader()));
      cluster.elect(TOPIC);
      cluster.await(() -> leader() == id);
      awaitFullIsr();
    }
  }

  private void awaitFailover() {
    cluster.await(() -> cluster.isr(TOPIC).equals(List.of(2)) && cluster.leads(2, TOPIC));
    assertThat(log(2).logEndOffset()).isGreaterThanOrEqualTo(acknowledgedEnd);
    written.truncateTo(log(2).logEndOffset());
  }

  private void awaitFullIsr() {
    cluster.await(() ->
        cluster.isr(TOPIC).size() == replicas.size()
            && replicas.stream().allMatch(this::hasCurrentRole));
    isInSync = true;
  }

  private boolean hasCurrentRole(int id) {
    PartitionReplica role = cluster.role(id, TOPIC);
    return cluster.isUnfenced(id)
        && role != null
        && !role.isStopped()
        && cluster.state(TOPIC).hasLeader()
        && role.leaderEpoch() == cluster.state(TOPIC).leaderEpoch;
  }

  private boolean isCompactedTo(int id, long offset) {
    return Math.max(log(id).compaction().cleanEndOffset(), log(id).logStartOffset()) >= offset;
  }

  private int leader() {
    return cluster.state(TOPIC).leader;
  }

  private PartitionLog leaderLog() {
    return log(leader());
  }

  private PartitionLog log(int id) {
    return cluster.role(id, TOPIC).log();
  }

  private ClusterNode node() {
    return cluster.broker(1);
  }
}
