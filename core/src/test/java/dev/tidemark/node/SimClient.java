package dev.tidemark.node;

import dev.tidemark.log.Batches;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.virtual.VirtualClock;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AlterReplicaLogDirsRequest;
import org.apache.kafka.common.requests.AlterReplicaLogDirsResponse;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreatePartitionsResponse;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.jspecify.annotations.Nullable;

/** Sends client requests to a {@link SimBroker}, one method per request. */
public final class SimClient {
  /** A flush.messages that opts out of syncing. */
  public static final String UNSYNCED = String.valueOf(Long.MAX_VALUE);

  private final SimBroker broker;
  private final VirtualClock clock;

  public SimClient(SimBroker broker, VirtualClock clock) {
    this.broker = broker;
    this.clock = clock;
  }

  /** Creates a topic with one partition; {@code configs} are alternating keys and values. */
  public Errors create(String topic, String... configs) {
    return create(topic, 1, configs);
  }

  public Errors create(String topic, int partitions, String... configs) {
    return Errors.forCode(created(topic, partitions, configs).errorCode());
  }

  /** Tries to create a topic and returns the error message, or null on success. */
  public @Nullable String createErrorMessage(String topic) {
    return created(topic, 1).errorMessage();
  }

  public SimExchange sendCreate(String topic, int partitions) {
    return broker.send(creation(topic, partitions));
  }

  private CreatableTopicResult created(String topic, int partitions, String... configs) {
    return broker
        .call(creation(topic, partitions, configs), CreateTopicsResponse.class)
        .data()
        .topics()
        .iterator()
        .next();
  }

  private static CreateTopicsRequest creation(String topic, int partitions, String... configs) {
    Map<String, String> values = new LinkedHashMap<>();
    for (int i = 0; i < configs.length; i += 2) {
      values.put(configs[i], configs[i + 1]);
    }
    var data = AdminRequests.createTopic(topic, partitions, 1, values);
    return new CreateTopicsRequest(data, ApiKeys.CREATE_TOPICS.latestVersion());
  }

  public void delete(String topic) {
    broker.call(deleteRequest(topic), DeleteTopicsResponse.class);
  }

  /** Sends DeleteTopics without waiting for the response. */
  public void startDeletion(String topic) {
    broker.post(deleteRequest(topic));
  }

  private static DeleteTopicsRequest deleteRequest(String topic) {
    return new DeleteTopicsRequest.Builder(
            new DeleteTopicsRequestData().setTopicNames(List.of(topic)))
        .build((short) 5);
  }

  public Errors produce(String topic, int records) {
    Errors last = Errors.NONE;
    for (int i = 0; i < records; i++) {
      last = produce(topic, 0, Batches.plain(clock.wallMs(), "v" + i));
    }
    return last;
  }

  /** Tries to produce and returns the error message, or null on success. */
  public @Nullable String produceErrorMessage(String topic) {
    return produceBatch(topic, 0, Batches.plain(clock.wallMs(), "v")).errorMessage();
  }

  public Errors produce(String topic, int partition, ByteBuffer batch) {
    return Errors.forCode(produceBatch(topic, partition, batch).errorCode());
  }

  private PartitionProduceResponse produceBatch(String topic, int partition, ByteBuffer batch) {
    return acknowledged(
        broker.call(produceRequest(topic, partition, batch), ProduceResponse.class));
  }

  /** Sends a batch for partition 0; it may be acknowledged later. */
  public SimExchange send(String topic, ByteBuffer batch) {
    return broker.send(produceRequest(topic, 0, batch));
  }

  /** Returns the partition response to {@link #send}. */
  public static PartitionProduceResponse acknowledged(SimExchange sent) {
    return acknowledged(sent.response(ProduceResponse.class));
  }

  private static PartitionProduceResponse acknowledged(ProduceResponse response) {
    return response.data().responses().iterator().next().partitionResponses().get(0);
  }

  /** Produces one record and does not wait. */
  public void startProduce(String topic) {
    broker.post(produceRequest(topic, 0, Batches.plain(clock.wallMs(), "v")));
  }

  private static ProduceRequest produceRequest(String topic, int partition, ByteBuffer batch) {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(
                        new PartitionProduceData()
                            .setIndex(partition)
                            .setRecords(MemoryRecords.readableRecords(heap(batch))))));
    return new ProduceRequest(data, (short) 9);
  }

  /** Returns the error code of a fetch from the start. */
  public Errors fetchError(String topic) {
    return Errors.forCode(fetch(SimFetch.of(topic, earliest(topic))).errorCode());
  }

  /** Returns the first partition of the response to a fetch that need not wait. */
  public PartitionData fetch(SimFetch fetch) {
    return SimFetch.parts(broker.call(fetch.request(), FetchResponse.class)).get(0);
  }

  private static ByteBuffer heap(ByteBuffer direct) {
    return ByteBuffer.allocate(direct.remaining()).put(direct).flip();
  }

  public ListOffsetsPartitionResponse offset(String topic, long timestamp) {
    return offset(topic, 0, timestamp);
  }

  public ListOffsetsPartitionResponse offset(String topic, int partition, long timestamp) {
    return offset(topic, partition, timestamp, IsolationLevel.READ_UNCOMMITTED);
  }

  /** Lists an offset with read_committed isolation. */
  public ListOffsetsPartitionResponse committedOffset(String topic, long timestamp) {
    return offset(topic, 0, timestamp, IsolationLevel.READ_COMMITTED);
  }

  private ListOffsetsPartitionResponse offset(
      String topic, int partition, long timestamp, IsolationLevel isolation) {
    ListOffsetsRequestData data =
        new ListOffsetsRequestData()
            .setReplicaId(-1)
            .setIsolationLevel(isolation.id())
            .setTopics(
                List.of(
                    new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(
                            List.of(
                                new ListOffsetsPartition()
                                    .setPartitionIndex(partition)
                                    .setTimestamp(timestamp)))));
    return broker
        .call(request(data), ListOffsetsResponse.class)
        .data()
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }

  public MetadataResponsePartition metadata(String topic) {
    return broker
        .call(new MetadataRequest.Builder(List.of(topic), false).build(), MetadataResponse.class)
        .data()
        .topics()
        .find(topic)
        .partitions()
        .get(0);
  }

  /** Requests a move of partition 0 to a log directory. */
  public Errors move(String topic, String path) {
    AlterReplicaLogDirsResponse response =
        broker.call(moveRequest(topic, path), AlterReplicaLogDirsResponse.class);
    return Errors.forCode(response.data().results().get(0).partitions().get(0).errorCode());
  }

  /** Queues that request without running any event. */
  public void startMove(String topic, String path) {
    broker.post(moveRequest(topic, path));
  }

  private static AlterReplicaLogDirsRequest moveRequest(String topic, String path) {
    return new AlterReplicaLogDirsRequest.Builder(AdminRequests.moveReplica(topic, 0, path))
        .build();
  }

  /** The log directories, by path. */
  public Map<String, DescribeLogDirsResult> logDirs(short version) {
    return logDirs(broker.call(describeLogDirsRequest(version), DescribeLogDirsResponse.class));
  }

  /** Sends DescribeLogDirs. The response may come later. */
  public SimExchange describeLogDirs() {
    return broker.send(describeLogDirsRequest((short) 4));
  }

  /** Returns the response to {@link #describeLogDirs}, by path. */
  public static Map<String, DescribeLogDirsResult> logDirs(SimExchange asked) {
    return logDirs(asked.response(DescribeLogDirsResponse.class));
  }

  private static DescribeLogDirsRequest describeLogDirsRequest(short version) {
    return new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData().setTopics(null))
        .build(version);
  }

  private static Map<String, DescribeLogDirsResult> logDirs(DescribeLogDirsResponse response) {
    Map<String, DescribeLogDirsResult> found = new TreeMap<>();
    response.data().results().forEach(dir -> found.put(dir.logDir(), dir));
    return found;
  }

  public int leaderEpoch(String topic) {
    return offset(topic, ListOffsetsRequest.LATEST_TIMESTAMP).leaderEpoch();
  }

  private static ListOffsetsRequest request(ListOffsetsRequestData data) {
    short version = 9;
    return (ListOffsetsRequest)
        AbstractRequest.parseRequest(
                ApiKeys.LIST_OFFSETS, version, MessageUtil.toByteBufferAccessor(data, version))
            .request;
  }

  public long earliest(String topic) {
    return offset(topic, ListOffsetsRequest.EARLIEST_TIMESTAMP).offset();
  }

  public long latest(String topic) {
    return offset(topic, ListOffsetsRequest.LATEST_TIMESTAMP).offset();
  }

  /** Raises the log start offset of partition 0. The result has the new offset or an error. */
  public DeleteRecordsPartitionResult deleteRecordsBelow(String topic, long offset) {
    return broker
        .call(deleteRecordsRequest(topic, offset), DeleteRecordsResponse.class)
        .data()
        .topics()
        .find(topic)
        .partitions()
        .find(0);
  }

  /** Sets a topic config, or deletes it if {@code value} is null. */
  public Errors alter(String topic, String key, @Nullable String value) {
    return alter(ConfigResource.Type.TOPIC, topic, key, value);
  }

  /** Sets or deletes a cluster-wide broker config. */
  public Errors alterBrokers(String key, @Nullable String value) {
    return alter(ConfigResource.Type.BROKER, "", key, value);
  }

  private Errors alter(ConfigResource.Type type, String name, String key, @Nullable String value) {
    var data = AdminRequests.alterConfig(type, name, key, value);
    IncrementalAlterConfigsResponse response =
        broker.call(
            new IncrementalAlterConfigsRequest.Builder(data).build(),
            IncrementalAlterConfigsResponse.class);
    return Errors.forCode(response.data().responses().get(0).errorCode());
  }

  /** Increases a topic's partition count. */
  public Errors partitions(String topic, int count) {
    var request = AdminRequests.createPartitions(topic, count).setTimeoutMs(1000);
    return AdminErrors.first(
        broker
            .call(
                new CreatePartitionsRequest.Builder(request).build(),
                CreatePartitionsResponse.class)
            .data());
  }

  /** Requests the end offset of {@code epoch}, with {@code current} as the current leader epoch. */
  EpochEndOffset epochEnd(String topic, int epoch, int current) {
    OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
    topics.add(
        new OffsetForLeaderTopic()
            .setTopic(topic)
            .setPartitions(
                List.of(
                    new OffsetForLeaderPartition()
                        .setPartition(0)
                        .setCurrentLeaderEpoch(current)
                        .setLeaderEpoch(epoch))));
    return broker
        .call(
            OffsetsForLeaderEpochRequest.Builder.forConsumer(topics).build(),
            OffsetsForLeaderEpochResponse.class)
        .data()
        .topics()
        .find(topic)
        .partitions()
        .get(0);
  }

  /** Requests the deletion of all committed records without waiting for the response. */
  public void startDeletingRecords(String topic) {
    broker.post(deleteRecordsRequest(topic, DeleteRecordsRequest.HIGH_WATERMARK));
  }

  private static DeleteRecordsRequest deleteRecordsRequest(String topic, long offset) {
    return new DeleteRecordsRequest.Builder(AdminRequests.deleteRecords(topic, 0, offset)).build();
  }
}
