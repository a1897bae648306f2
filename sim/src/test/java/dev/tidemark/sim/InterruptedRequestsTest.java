package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.replica.stats.TopicStats;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a request leaves behind when an exception interrupts it on a broker with four shards. */
class InterruptedRequestsTest {
  /** Each of these topics is on another shard. */
  private static final List<String> TOPICS = List.of("a", "b", "c", "d");

  private static final SimpleRecord RECORD = new SimpleRecord(new byte[1]);

  private final List<RuntimeException> uncaught = new ArrayList<>();

  private static ClusterDriver start(int brokers) throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(1, brokers, Map.of("offsets.topic.replication.factor", "1"));
    ClusterNode broker = cluster.broker(1);
    broker.kill();
    broker.drawShards(() -> 4);
    broker.start();
    cluster.await(broker::isReady);
    return cluster;
  }

  private ExceptionTrap setTrap(ClusterDriver cluster, String className, PortCall call) {
    ExceptionTrap trap = ExceptionTrap.within(className, call);
    cluster.broker(1).machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
    return trap;
  }

  private static ProduceRequestData produceRequest(String topic, MemoryRecords records) {
    ProduceRequestData request = ClusterDriver.produceRequest(topic, -1, 5_000, "x");
    request.topicData().iterator().next().partitionData().get(0).setRecords(records);
    return request;
  }

  @Test
  void aBatchDoesNotOvertakeOneThatAnotherShardHasDropped() throws IOException {
    ClusterDriver cluster = start(1);
    TOPICS.forEach(topic -> cluster.create(topic, List.of(1)));
    ExceptionTrap trap = setTrap(cluster, "RemoteAppends", PortCall.CLOCK);

    for (String topic : TOPICS) {
      for (int sequence = 0; sequence <= 1; sequence++) {
        var records =
            MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, sequence, RECORD);
        cluster.send(1, ApiKeys.PRODUCE, (short) 9, produceRequest(topic, records), any -> "");
      }
      cluster.runForMs(200);
      assertThat(cluster.endOffset(1, topic)).as("both batches or neither").isIn(0L, 2L);
    }
    assertThat(trap.thrown()).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c", "d"})
  void aProduceThatHasFailedInItsVerificationIsNotAppendedLater(String topic) throws IOException {
    ClusterDriver cluster = start(1);
    cluster.create(topic, List.of(1));
    var records = MemoryRecords.withTransactionalRecords(Compression.NONE, 7, (short) 0, 0, RECORD);
    var request = produceRequest(topic, records).setTransactionalId("id");
    ExceptionTrap trap = setTrap(cluster, "DataShard", PortCall.EXECUTE);
    TopicStats stats = new TopicStats(null);
    cluster.leader(1, topic).setStats(stats);

    cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> "");
    cluster.runForMs(6_000);

    assertThat(trap.thrown()).hasMessageContaining("ProduceVerification");
    assertThat(stats.produceRequests()).as("appends from the released frame").isZero();
  }

  @Test
  void aTopicIsAutoCreatedAfterTheFirstAttemptWasNotStarted() throws IOException {
    ClusterDriver cluster = start(1);
    var find = new FindCoordinatorRequestData().setKey("g");
    ExceptionTrap trap = setTrap(cluster, "FreeSpaceCheck", PortCall.BACKGROUND);
    cluster.awaitResult(cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, any -> ""));
    assertThat(trap.thrown()).isNotNull();

    var retry = cluster.send(1, ApiKeys.FIND_COORDINATOR, (short) 3, find, any -> "");
    cluster.runForMs(5_000);

    assertThat(retry.isDone()).isTrue();
    assertThat(cluster.leads(1, "__consumer_offsets")).isTrue();
    assertThat(uncaught).isEmpty();
  }

  /** The marker commits in a follower's Fetch, whose handler catches the exception. */
  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void aMarkerWhoseResultDidNotReachTheCoordinatorsShardIsNotForgotten(String topic)
      throws IOException {
    ClusterDriver cluster = start(2);
    cluster.create("__transaction_state", List.of(1), "min.insync.replicas", "1");
    cluster.create(topic, List.of(1, 2));
    cluster.runForMs(2_000);
    InitProducerIdResponseData producer = initProducer(cluster);
    EmptyTransactions.addPartition(cluster, producer, topic);
    ExceptionTrap trap = setTrap(cluster, "Acknowledgements", PortCall.EXECUTE);

    cluster.runForMs(30_000); // the transaction times out

    assertThat(trap.thrown()).isNotNull();
    if (uncaught.isEmpty()) { // otherwise the node reports that it needs a restart
      assertThat(Errors.forCode(initProducer(cluster).errorCode())).isEqualTo(Errors.NONE);
    }
  }

  private static InitProducerIdResponseData initProducer(ClusterDriver cluster) {
    var init =
        new InitProducerIdRequestData().setTransactionalId("id").setTransactionTimeoutMs(9_000);
    return (InitProducerIdResponseData)
        cluster.awaitResult(cluster.send(1, ApiKeys.INIT_PRODUCER_ID, (short) 4, init, any -> any));
  }

  @Test
  void aFetchThatFailsToRequestTheHighWatermarkReleasesItsSlices() throws IOException {
    ClusterDriver cluster = start(3);
    cluster.create("a", List.of(2, 1, 3));
    assertThat(cluster.produceAll(2, "a", "x")).isEqualTo(Errors.NONE);
    cluster.runForMs(1_000);
    cluster.cut(2, 3);
    cluster.produce(2, "a", 1, 1_000, "uncommitted");
    cluster.runForMs(200);
    var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000);
    var topic = new FetchRequestData.FetchTopic().setTopic("a").setPartitions(List.of(partition));
    var fetch = new FetchRequestData().setMinBytes(500).setMaxWaitMs(50).setTopics(List.of(topic));
    ExceptionTrap trap = setTrap(cluster, "ReadPointFetcher", PortCall.EXECUTE);

    cluster.setClientId("client" + PrivateName.READ_POINTS_CLIENT.text());
    cluster.awaitResult(cluster.send(1, ApiKeys.FETCH, (short) 12, fetch, any -> ""));
    cluster.runForMs(1_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.heldFrames()).noneMatch(holder -> holder.contains(".log"));
  }
}
