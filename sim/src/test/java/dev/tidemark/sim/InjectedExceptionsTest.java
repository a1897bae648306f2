package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Exceptions that a request catches after they have passed through state that other requests share.
 */
class InjectedExceptionsTest {
  private final List<RuntimeException> uncaught = new ArrayList<>();

  private ExceptionTrap setTrap(ClusterNode node, String className, PortCall call) {
    ExceptionTrap trap = ExceptionTrap.within(className, call);
    node.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
    return trap;
  }

  @Test
  void aLeaderWhoseSyncWasNotStartedIsReopened() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create("a", List.of(1), "flush.messages", "1");
    setTrap(cluster.broker(1), "FlushQueue", PortCall.BACKGROUND);

    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    cluster.runForMs(5_000);

    assertThat(cluster.produceAll(1, "a", "y")).isEqualTo(Errors.NONE);
    assertThat(cluster.read(1, "a")).containsExactly("x", "y");
    assertThat(uncaught).isEmpty();
  }

  @Test
  void aSyncThatWasNotStartedIsNotTakenForAHungDisk() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create("a", List.of(1), "flush.messages", "1");
    ExceptionTrap trap = setTrap(cluster.broker(1), "FlushQueue", PortCall.BACKGROUND);

    cluster.produceAll(1, "a", "x");
    cluster.runForMs(5_000);
    var reopened = cluster.leader(1, "a").log();
    cluster.runForMs(2 * LogDirWork.IO_TIMEOUT_MS);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.leader(1, "a").log()).isSameAs(reopened);
  }

  @Test
  void anExceptionWhileAFollowersFetchCommitsMetadataIsNotSwallowed() throws IOException {
    List<String> roles = List.of("broker,controller", "broker,controller", "broker,controller");
    SimulatedCluster cluster =
        new SimulatedCluster(1, null)
            .formatted(roles, List.of(Map.of(), Map.of(), Map.of()))
            .startAll();
    ClusterNode active = cluster.node(cluster.controller(1));
    ExceptionTrap trap = setTrap(active, "DecisionLoop", PortCall.EXECUTE);

    cluster.node(active.id() % 3 + 1).stop();
    cluster.scheduler.runForMs(1_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(uncaught).as("the server stops for these").contains(trap.thrown());
  }

  @Test
  void theGroupCoordinatorContinuesAfterAnEventWasNotScheduled() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(1, 1, Map.of("offsets.topic.replication.factor", "1"));
    var find = new FindCoordinatorRequestData().setKey("g");
    cluster.awaitResult(cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, response -> ""));
    cluster.runForMs(2_000);
    ExceptionTrap trap = setTrap(cluster.broker(1), "ShardEvents", PortCall.EXECUTE);

    heartbeat(cluster);

    assertThat(trap.thrown()).isNotNull();
    assertThat(heartbeat(cluster)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  private static @Nullable Object heartbeat(ClusterDriver cluster) {
    return cluster.awaitResult(
        cluster.send(
            1,
            ApiKeys.HEARTBEAT,
            (short) 4,
            new HeartbeatRequestData().setGroupId("g").setMemberId("m"),
            response -> Errors.forCode(((HeartbeatResponseData) response).errorCode())));
  }

  /** A new id waits for a producer id, and a known one for its record to commit. */
  @ParameterizedTest
  @ValueSource(strings = {"new", "known"})
  void aTransactionalIdIsUsableAfterItsTimeoutWasNotScheduled(String id) throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(
            1,
            1,
            Map.of(
                "transaction.state.log.replication.factor", "1",
                "transaction.state.log.min.isr", "1",
                "transaction.state.log.num.partitions", "1"));
    var find = new FindCoordinatorRequestData().setKey(id).setKeyType((byte) 1);
    cluster.awaitResult(cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, response -> ""));
    cluster.runForMs(2_000);
    assertThat(initProducer(cluster, "known")).isEqualTo(Errors.NONE);
    setTrap(cluster.broker(1), "TransactionalId", PortCall.TIMER);

    assertThat(initProducer(cluster, id)).isEqualTo(Errors.UNKNOWN_SERVER_ERROR);
    cluster.runForMs(5_000);

    assertThat(initProducer(cluster, id)).isEqualTo(Errors.NONE);
    assertThat(uncaught).isEmpty();
  }

  private static @Nullable Object initProducer(ClusterDriver cluster, String id) {
    return cluster.awaitResult(
        cluster.send(
            1,
            ApiKeys.INIT_PRODUCER_ID,
            (short) 4,
            new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(1_000),
            response -> Errors.forCode(((InitProducerIdResponseData) response).errorCode())));
  }

  @Test
  void anExceptionAfterAMarkerOfTheOffsetsTopicIsNotSwallowed() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(
            1,
            1,
            Map.of(
                "offsets.topic.replication.factor", "1",
                "transaction.state.log.replication.factor", "1",
                "transaction.state.log.min.isr", "1",
                "transaction.state.log.num.partitions", "1"));
    for (byte type = 0; type <= 1; type++) {
      var find = new FindCoordinatorRequestData().setKey("id").setKeyType(type);
      cluster.awaitResult(cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, any -> ""));
    }
    cluster.runForMs(2_000);
    var init =
        new InitProducerIdRequestData().setTransactionalId("id").setTransactionTimeoutMs(9_000);
    var producer =
        (InitProducerIdResponseData)
            cluster.awaitResult(
                cluster.send(1, ApiKeys.INIT_PRODUCER_ID, (short) 4, init, any -> any));
    var add =
        new AddOffsetsToTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setGroupId("id");
    cluster.awaitResult(cluster.send(1, ApiKeys.ADD_OFFSETS_TO_TXN, (short) 3, add, any -> ""));
    disableMarkerSyncs(cluster);
    ExceptionTrap trap = setTrap(cluster.broker(1), "Detour", PortCall.EXECUTE);

    cluster.runForMs(30_000); // the transaction times out

    assertThat(trap.thrown()).isNotNull();
    assertThat(uncaught).contains(trap.thrown());
  }

  /** The marker commits in a follower's Fetch, whose handler catches the exception. */
  @Test
  void aTransactionEndsAfterItsLocalMarkerWasNotReported() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("__transaction_state", List.of(1), "min.insync.replicas", "1");
    cluster.create("a", List.of(1, 2));
    cluster.runForMs(2_000);
    var init =
        new InitProducerIdRequestData().setTransactionalId("id").setTransactionTimeoutMs(9_000);
    var producer =
        (InitProducerIdResponseData)
            cluster.awaitResult(
                cluster.send(1, ApiKeys.INIT_PRODUCER_ID, (short) 4, init, any -> any));
    EmptyTransactions.addPartition(cluster, producer, "a");
    disableMarkerSyncs(cluster);
    ExceptionTrap trap = setTrap(cluster.broker(1), "MarkerSender", PortCall.EXECUTE);

    cluster.runForMs(30_000); // the transaction times out

    assertThat(trap.thrown()).hasMessageContaining("Acknowledgements");
    assertThat(initProducer(cluster, "id")).isEqualTo(Errors.NONE);
    assertThat(uncaught).isEmpty();
  }

  @Test
  void aProduceThatDidNotReachAnotherShardReleasesItsFrame() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    ClusterNode broker = cluster.broker(1);
    broker.kill();
    broker.drawShards(() -> 4);
    broker.start();
    cluster.await(broker::isReady);
    List<String> topics = List.of("a", "b", "c", "d");
    topics.forEach(topic -> cluster.create(topic, List.of(1)));
    setTrap(broker, "ProduceRun", PortCall.EXECUTE);

    assertThat(topics.stream().map(topic -> cluster.produceAll(1, topic, "x")))
        .containsOnlyOnce(Errors.UNKNOWN_SERVER_ERROR);
    assertThat(cluster.heldFrames()).noneMatch(holder -> holder.contains("driver"));
  }

  /**
   * Each topic is on another shard, so most verifications start after the request has suspended.
   */
  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c", "d"})
  void aVerificationWhoseTimeoutWasNotScheduledFailsOnlyItsRequest(String topic)
      throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    ClusterNode broker = cluster.broker(1);
    broker.kill();
    broker.drawShards(() -> 4);
    broker.start();
    cluster.await(broker::isReady);
    cluster.create(topic, List.of(1));
    var request = ClusterDriver.produceRequest(topic, -1, 5_000, "x").setTransactionalId("id");
    var record = new SimpleRecord(new byte[1]);
    request
        .topicData()
        .iterator()
        .next()
        .partitionData()
        .get(0)
        .setRecords(
            MemoryRecords.withTransactionalRecords(Compression.NONE, 7, (short) 0, 0, record));
    ExceptionTrap trap = setTrap(broker, "ProduceVerification", PortCall.TIMER);

    cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> "");
    cluster.runForMs(1_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(uncaught).isEmpty();
  }

  @Test
  void checkpointsContinueAfterAnEarlyOneWasNotScheduled() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    cluster.create("a", List.of(1));
    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);
    assertThat(cluster.produceAll(1, "a", "y")).isEqualTo(Errors.NONE);
    ExceptionTrap trap = setTrap(cluster.broker(1), "Maintenance", PortCall.EXECUTE);

    deleteRecords(cluster, 1);
    cluster.runForMs(10_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(deleteRecords(cluster, 2)).isEqualTo(Errors.NONE);
  }

  private static @Nullable Object deleteRecords(ClusterDriver cluster, long offset) {
    var request = AdminRequests.deleteRecords("a", 0, offset).setTimeoutMs(20_000);
    return cluster.awaitResult(
        cluster.send(1, ApiKeys.DELETE_RECORDS, (short) 2, request, AdminErrors::first));
  }

  @Test
  void aFollowerIsComparedAfterItsDigestWasNotStarted() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(1, 2, Map.of("tidemark.replica.compare.interval.ms", "1000"));
    cluster.create("a", List.of(1, 2));
    ExceptionTrap trap = setTrap(cluster.broker(2), "LocalDigests", PortCall.BACKGROUND);
    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);

    cluster.runForMs(20_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.broker(2).insight().replica("a", 0).marks().verifiedOffset()).isEqualTo(1);
    assertThat(uncaught).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ConsumerReads", "ReplicaFetchSession"})
  void aFetchResultThatDidNotReachItsShardReleasesItsFileSlices(String reader) throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    ClusterNode leader = cluster.broker(1);
    leader.kill();
    leader.drawShards(() -> 4);
    leader.start();
    cluster.await(leader::isReady);
    List<String> topics = List.of("a", "b", "c", "d");
    topics.forEach(topic -> cluster.create(topic, List.of(1, 2), "min.insync.replicas", "1"));
    cluster.broker(2).kill();
    cluster.runForMs(15_000);
    topics.forEach(topic -> assertThat(cluster.produceAll(1, topic, "x")).isEqualTo(Errors.NONE));
    ExceptionTrap trap = setTrap(leader, reader, PortCall.EXECUTE);

    cluster.broker(2).start();
    for (String topic : topics) {
      var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000);
      var fetch =
          new FetchRequestData()
              .setTopics(
                  List.of(
                      new FetchRequestData.FetchTopic()
                          .setTopic(topic)
                          .setPartitions(List.of(partition))));
      cluster.awaitResult(cluster.send(1, ApiKeys.FETCH, (short) 12, fetch, response -> ""));
    }
    cluster.runForMs(20_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.heldFrames()).noneMatch(holder -> holder.contains(".log"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
  void aFollowersFetchThatFailsReleasesItsSlices(int sitesToPass) throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("t", List.of(1, 2), "leader.replication.throttled.replicas", "*");
    assertThat(
            cluster.configure(
                ConfigResource.Type.BROKER, "1", "leader.replication.throttled.rate", "1000000"))
        .isEqualTo(Errors.NONE);
    cluster.runForMs(1_000);
    ExceptionTrap trap = ExceptionTrap.inPackage("fetch", PortCall.CLOCK, sitesToPass);
    cluster.broker(1).machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));

    cluster.produceAll(1, "t", "x".repeat(100_000));
    cluster.runForMs(20_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.heldFrames()).noneMatch(holder -> holder.contains(".log"));
  }

  /** Raft takes a response in a future's callback, which swallows the exception. */
  @Test
  void aVoterKeepsFetchingAfterItsNextPollWasNotScheduled() throws IOException {
    List<String> roles = List.of("broker,controller", "broker,controller", "broker,controller");
    SimulatedCluster cluster = new SimulatedCluster(1, null).formatted(roles, Map.of()).startAll();
    ClusterNode voter = cluster.node(cluster.controller(1) % 3 + 1);
    ExceptionTrap trap = setTrap(voter, "RaftChannel", PortCall.EXECUTE);
    cluster.scheduler.runForMs(5_000);
    assertThat(trap.thrown()).isNotNull();

    for (String topic : List.of("a", "b", "c")) {
      assertThat(cluster.create(cluster.controller(1), topic, 1, 1)).isEqualTo(Errors.NONE);
      cluster.scheduler.runForMs(20);
      assertThat(voter.insight().committed().topics().getTopic(topic)).isNotNull();
    }
  }

  /** So that a marker completes in the event that commits it, and not after a later sync. */
  private static void disableMarkerSyncs(ClusterDriver cluster) {
    cluster.configure(ConfigResource.Type.TOPIC, "__transaction_state", "flush.messages", "1000");
  }
}
