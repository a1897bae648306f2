package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One broker process at the scale that docs/reference/limits.md states, and beyond it. */
@Tag("nightly")
@Tag("limits")
class ScaleLimitsIT {
  private static final String HEAP = "-Xmx1280m -XX:MaxDirectMemorySize=256m";
  private static final int CONNECTIONS = 10_000;
  private static final int GROUPS = 100_000;
  private static final int PRODUCERS = 1_000_000;
  private static final String TOPIC = "scale";
  private static final int PARTITIONS = 50;
  private static final int WINDOW = 250;

  private final List<PipelinedConnection> connections = new ArrayList<>();
  private NodeUnderTest node;
  private PipelinedConnection client;

  @AfterEach
  void kill() throws Exception {
    node.kill();
    for (PipelinedConnection connection : connections) {
      connection.close();
    }
    connections.clear();
  }

  @Test
  void theDocumentedHeapServesAllThreeAtOnceAndSurvivesMore() throws Exception {
    node =
        NodeUnderTest.standalone(
            Installation.get(),
            new DirectNetwork(1),
            "group.initial.rebalance.delay.ms=0\nmax.connections=" + CONNECTIONS);
    start();
    CommandUnderTest.against(
            node.bootstrap(), "", "topic create " + TOPIC + " --partitions " + PARTITIONS)
        .requireSuccess();
    client.call(new FindCoordinatorRequestData().setKey(group(0)), 2);
    awaitGroups();
    printLiveHeap("nothing");

    assertThat(addGroups(0, GROUPS)).isEqualTo(GROUPS);
    printLiveHeap("groups");
    List<Long> producerIds = newProducerIds(PRODUCERS);
    long firstProducerId = producerIds.get(0);
    assertThat(writeAs(producerIds)).containsExactly(Errors.NONE);
    printLiveHeap("groups and producers");
    wakeAConsumerOnEachConnection();
    printLiveHeap("groups, producers and connections");
    assertThatThrownBy(() -> connect().call(new ApiVersionsRequestData(), 0))
        .isInstanceOf(IOException.class);
    Await.until("the log line", () -> node.log().contains("max.connections=10000 is reached"));

    kill();
    start();
    awaitGroups();
    assertThat(committedOffset(GROUPS - 1)).isEqualTo(GROUPS - 1);
    assertThat(produce(firstProducerId, 0)).as("the offset of a retried batch").isZero();
    assertThat(node.log()).doesNotContain("share of the heap");

    assertThat(addGroups(GROUPS, 2 * GROUPS)).isLessThan(2 * GROUPS);
    assertThat(writeAs(newProducerIds(PRODUCERS / 2)))
        .contains(Errors.THROTTLING_QUOTA_EXCEEDED)
        .isSubsetOf(Errors.NONE, Errors.THROTTLING_QUOTA_EXCEEDED);
    assertThat(node.log()).contains("New producers are rejected").doesNotContain("written twice");
    assertThat(produce(firstProducerId, 0)).as("the oldest producer's retry").isZero();
    assertThat(node.log()).contains("New groups are rejected").doesNotContain("ERROR");
    assertThat(committedOffset(1)).isOne();
    printLiveHeap("groups and producers at their limits");
  }

  private void start() throws Exception {
    node.start(command -> command.environment().put("TIDEMARK_HEAP_OPTS", HEAP));
    node.awaitReady();
    client = connect();
  }

  private PipelinedConnection connect() throws IOException {
    connections.add(new PipelinedConnection(node.bootstrap()));
    return connections.get(connections.size() - 1);
  }

  /** The histogram collects garbage first. */
  private void printLiveHeap(String state) throws Exception {
    String jcmd = System.getProperty("java.home") + "/bin/jcmd";
    String histogram =
        Ran.of(new ProcessBuilder(jcmd, "" + node.pid(), "GC.class_histogram"), "")
            .requireSuccess()
            .out()
            .strip();
    long bytes = Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    System.out.println("live heap with " + state + ": " + (bytes >> 20) + " MiB");
  }

  private static String group(int index) {
    return "group-" + index;
  }

  private static <T> List<T> window(IntFunction<T> request) {
    return IntStream.range(0, WINDOW).mapToObj(request).toList();
  }

  /** A window of groups covers every partition of the offsets topic. */
  private void awaitGroups() throws Exception {
    Await.until(
        "the coordinator",
        () ->
            client.<OffsetFetchResponseData>callAll(window(ScaleLimitsIT::offsetFetch), 5).stream()
                .allMatch(response -> response.errorCode() == 0));
  }

  private static OffsetFetchRequestData offsetFetch(int index) {
    return new OffsetFetchRequestData().setGroupId(group(index)).setTopics(null);
  }

  private long committedOffset(int index) throws IOException {
    OffsetFetchResponseData response = client.call(offsetFetch(index), 5);
    return response.topics().get(0).partitions().get(0).committedOffset();
  }

  /**
   * Adds groups with one member and one offset each. Returns the index reached, which is lower
   * after a rejection.
   */
  private int addGroups(int from, int to) throws IOException {
    for (int next = from; next < to; next += WINDOW) {
      int first = next;
      List<JoinGroupResponseData> joined = joinAll(first);
      List<Errors> errors = joined.stream().map(one -> Errors.forCode(one.errorCode())).toList();
      if (errors.stream().anyMatch(error -> error != Errors.NONE)) {
        assertThat(errors).isSubsetOf(Errors.NONE, Errors.COORDINATOR_NOT_AVAILABLE);
        System.out.println("groups are rejected from about " + first);
        return first;
      }
      assertThat(
              client.<SyncGroupResponseData>callAll(window(i -> sync(first + i, joined.get(i))), 2))
          .allMatch(response -> response.errorCode() == 0);
      assertThat(
              client.<OffsetCommitResponseData>callAll(
                  window(i -> commit(first + i, joined.get(i))), 6))
          .allMatch(response -> response.topics().get(0).partitions().get(0).errorCode() == 0);
    }
    return to;
  }

  /** A connection's requests are handled in turn, and a join waits for a timer. */
  private List<JoinGroupResponseData> joinAll(int first) throws IOException {
    openConnections(WINDOW);
    List<JoinGroupResponseData> joined = new ArrayList<>();
    for (int i = 0; i < WINDOW; i++) {
      connections.get(i).send(List.of(join(first + i)), 3);
    }
    for (int i = 0; i < WINDOW; i++) {
      joined.add(connections.get(i).receive(join(first + i), 3));
    }
    return joined;
  }

  private void openConnections(int total) throws IOException {
    while (connections.size() < total) {
      connect().call(new ApiVersionsRequestData(), 0);
    }
  }

  private static JoinGroupRequestData join(int index) {
    JoinGroupRequestData request =
        new JoinGroupRequestData()
            .setGroupId(group(index))
            .setProtocolType("scale")
            .setSessionTimeoutMs(1_800_000)
            .setRebalanceTimeoutMs(300_000);
    request
        .protocols()
        .add(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(new byte[32]));
    return request;
  }

  private static SyncGroupRequestData sync(int index, JoinGroupResponseData member) {
    return new SyncGroupRequestData()
        .setGroupId(group(index))
        .setGenerationId(member.generationId())
        .setMemberId(member.memberId())
        .setAssignments(
            List.of(
                new SyncGroupRequestData.SyncGroupRequestAssignment()
                    .setMemberId(member.memberId())
                    .setAssignment(new byte[32])));
  }

  private static OffsetCommitRequestData commit(int index, JoinGroupResponseData member) {
    var partition =
        new OffsetCommitRequestData.OffsetCommitRequestPartition().setCommittedOffset(index);
    return new OffsetCommitRequestData()
        .setGroupId(group(index))
        .setGenerationIdOrMemberEpoch(member.generationId())
        .setMemberId(member.memberId())
        .setTopics(
            List.of(
                new OffsetCommitRequestData.OffsetCommitRequestTopic()
                    .setName(TOPIC)
                    .setPartitions(List.of(partition))));
  }

  private List<Long> newProducerIds(int count) throws Exception {
    var init = new InitProducerIdRequestData().setTransactionalId(null);
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < 2 * count / WINDOW && ids.size() < count; i++) {
      client.<InitProducerIdResponseData>callAll(window(_ -> init), 1).stream()
          .filter(response -> response.errorCode() == 0)
          .forEach(response -> ids.add(response.producerId()));
    }
    return ids.subList(0, count);
  }

  /** Writes one record per producer id, round-robin over the partitions. */
  private Set<Errors> writeAs(List<Long> ids) throws IOException {
    Set<Errors> errors = EnumSet.noneOf(Errors.class);
    for (int next = 0; next < ids.size(); next += PARTITIONS) {
      ProduceResponseData response =
          client.call(produceRequest(ids.subList(next, next + PARTITIONS), 0), 8);
      response
          .responses()
          .iterator()
          .next()
          .partitionResponses()
          .forEach(one -> errors.add(Errors.forCode(one.errorCode())));
    }
    return errors;
  }

  private static ProduceRequestData produceRequest(List<Long> producerIds, int firstPartition) {
    var topic = new ProduceRequestData.TopicProduceData().setName(TOPIC);
    for (long id : producerIds) {
      SimpleRecord record = new SimpleRecord(System.currentTimeMillis(), new byte[1]);
      topic
          .partitionData()
          .add(
              new ProduceRequestData.PartitionProduceData()
                  .setIndex(firstPartition + topic.partitionData().size())
                  .setRecords(
                      id < 0
                          ? MemoryRecords.withRecords(Compression.NONE, record)
                          : MemoryRecords.withIdempotentRecords(
                              Compression.NONE, id, (short) 0, 0, record)));
    }
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request.topicData().add(topic);
    return request;
  }

  private long produce(long producerId, int partition) throws IOException {
    ProduceResponseData response = client.call(produceRequest(List.of(producerId), partition), 8);
    return response.responses().iterator().next().partitionResponses().get(0).baseOffset();
  }

  private void wakeAConsumerOnEachConnection() throws IOException {
    var partition =
        new FetchRequestData.FetchPartition()
            .setPartition(PARTITIONS - 1)
            .setFetchOffset(PRODUCERS / PARTITIONS)
            .setPartitionMaxBytes(1 << 20);
    FetchRequestData fetch =
        new FetchRequestData()
            .setMaxWaitMs(300_000)
            .setMinBytes(1)
            .setSessionEpoch(0)
            .setTopics(
                List.of(
                    new FetchRequestData.FetchTopic()
                        .setTopic(TOPIC)
                        .setPartitions(List.of(partition))));
    openConnections(CONNECTIONS);
    List<PipelinedConnection> consumers = connections.subList(1, CONNECTIONS);
    for (PipelinedConnection consumer : consumers) {
      consumer.send(List.of(fetch), 11);
    }
    assertThat(produce(-1, PARTITIONS - 1)).isEqualTo(PRODUCERS / PARTITIONS);
    for (PipelinedConnection consumer : consumers) {
      FetchResponseData response = consumer.receive(fetch, 11);
      assertThat(response.responses().get(0).partitions().get(0).records().sizeInBytes())
          .isPositive();
    }
  }
}
