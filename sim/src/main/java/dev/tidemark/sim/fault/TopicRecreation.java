package dev.tidemark.sim.fault;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster.Sent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a topic and creates it again while requests for it reach every broker. The checks of
 * leaders and logs apply to each of its incarnations. This class adds one check: each record is
 * sent once, so it must not be read under two topic ids.
 */
final class TopicRecreation {
  private static final String TOPIC = "reef";
  private static final int ROUND_MS = 150;
  private static final int WAIT_MS = 5_000;
  private static final int MAX_BYTES = 1 << 16;
  private static final int PERCENT_RECREATED = 12;
  private static final int PERCENT_TOMBSTONES = 20;
  private static final int PRODUCE_BY_NAME = 9;
  private static final int FETCH_BY_ID = 13;

  private static final int KEYS = 4;

  /** Each incarnation draws one, so that a broker must not keep those of the deleted topic. */
  private static final List<Map<String, String>> CONFIGS =
      List.of(
          Map.of(),
          Map.of(CommitConfig.SLACK, "1"),
          Map.of(ReadConfig.MAX_STALENESS_MS, "0", "flush.messages", "1"),
          Map.of(
              "cleanup.policy",
              "compact",
              "internal.segment.bytes",
              "1024",
              "min.cleanable.dirty.ratio",
              "0.1",
              "delete.retention.ms",
              "0"),
          Map.of("internal.segment.bytes", "1024", "retention.bytes", "0"));

  private record Call(Sent sent, Consumer<@Nullable ApiMessage> then) {}

  private final FaultContext context;
  private final List<Call> calls = new ArrayList<>();
  private final Map<Long, Uuid> topicIdsByRecord = new HashMap<>();
  private Uuid topicId = Uuid.ZERO_UUID;
  private long records;
  private boolean isRecreating;

  TopicRecreation(FaultContext context) {
    this.context = context;
  }

  /**
   * Runs rounds of requests for {@code remainingMs}. Calls {@code onDone} only after the last topic
   * creation has completed, so that it does not overlap the final checks.
   */
  void run(int remainingMs, Runnable onDone) {
    List<Call> ended = calls.stream().filter(call -> !call.sent.isPending()).toList();
    calls.removeAll(ended);
    ended.forEach(call -> call.then.accept(call.sent.response()));
    if (remainingMs <= 0 && !isRecreating) {
      onDone.run();
      return;
    }
    if (!isRecreating
        && (topicId.equals(Uuid.ZERO_UUID) || context.randomness.chance(PERCENT_RECREATED))) {
      isRecreating = true;
      var request = AdminRequests.deleteTopics(List.of(TOPIC), 5);
      send(anyBroker(), ApiKeys.DELETE_TOPICS, 5, request.setTimeoutMs(WAIT_MS), r -> create());
    }
    for (ClusterNode broker : context.cluster.brokers()) {
      send(broker, ApiKeys.PRODUCE, PRODUCE_BY_NAME, produce(broker), response -> {});
      send(broker, ApiKeys.FETCH, FETCH_BY_ID, fetch(), this::onFetched);
    }
    context.after(ROUND_MS, "use the topic", () -> run(remainingMs - ROUND_MS, onDone));
  }

  private ClusterNode anyBroker() {
    return context.pick(context.cluster.brokers());
  }

  private void send(
      ClusterNode broker,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    calls.add(
        new Call(context.cluster.send(broker.id(), ClusterNode.PORT, api, version, request), then));
  }

  private void create() {
    var request =
        AdminRequests.createTopic(TOPIC, 1, 3, new TreeMap<>(context.pick(CONFIGS)))
            .setTimeoutMs(WAIT_MS);
    send(anyBroker(), ApiKeys.CREATE_TOPICS, 7, request, this::onCreated);
  }

  private void onCreated(@Nullable ApiMessage response) {
    isRecreating = false;
    if (response instanceof CreateTopicsResponseData created
        && created.topics().find(TOPIC).errorCode() == Errors.NONE.code()) {
      topicId = created.topics().find(TOPIC).topicId();
    }
  }

  private ProduceRequestData produce(ClusterNode broker) {
    byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(records++).array();
    byte[] key = {(byte) context.randomness.nextInt(KEYS)};
    SimpleRecord record =
        new SimpleRecord(
            broker.machine().clock().wallMs(),
            key,
            context.randomness.chance(PERCENT_TOMBSTONES) ? null : value);
    var partition =
        new ProduceRequestData.PartitionProduceData()
            .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    var request =
        new ProduceRequestData()
            .setAcks((short) (context.randomness.chance(50) ? 1 : -1))
            .setTimeoutMs(WAIT_MS);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(TOPIC)
                .setPartitionData(List.of(partition)));
    return request;
  }

  /**
   * A Fetch request whose min bytes exceed the log's size, so that it is still waiting when the
   * topic is deleted.
   */
  private FetchRequestData fetch() {
    var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(MAX_BYTES);
    return new FetchRequestData()
        .setMaxWaitMs(2 * ROUND_MS)
        .setMinBytes(MAX_BYTES)
        .setTopics(
            List.of(
                new FetchRequestData.FetchTopic()
                    .setTopicId(topicId)
                    .setPartitions(List.of(partition))));
  }

  private void onFetched(@Nullable ApiMessage response) {
    if (response instanceof FetchResponseData fetched) {
      for (var topic : fetched.responses()) {
        if (topic.partitions().get(0).records() instanceof Records read) {
          for (RecordBatch batch : read.batches()) {
            if (!batch.isControlBatch()) {
              batch.forEach(record -> onRead(topic.topicId(), record));
            }
          }
        }
      }
    }
  }

  private void onRead(Uuid readIn, Record record) {
    Uuid first =
        !record.hasValue() ? null : topicIdsByRecord.putIfAbsent(record.value().getLong(), readIn);
    if (first != null && !first.equals(readIn)) {
      throw new AssertionError(
          "%s: the record at offset %d was read under the topic ids %s and %s"
              .formatted(TOPIC, record.offset(), first, readIn));
    }
  }
}
