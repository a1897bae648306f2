package dev.tidemark.sim.stage;

import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.AbortFilter;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A producer and consumer of a topic's only partition. The caller chooses the broker for each
 * request.
 */
public final class TopicClient {
  private static final int WAIT_MS = 30_000;
  private static final int FETCH_VERSION = 12;
  private static final int PRODUCE_VERSION = 9;
  private static final int LIST_OFFSETS_VERSION = 9;
  private static final int EPOCH_END_VERSION = 4;
  private static final int CREATE_VERSION = 7;
  private static final int DEFAULT_BYTES = 1 << 20;

  /** For requests without a leader epoch. */
  public static final int NO_EPOCH = -1;

  private final SimulatedCluster cluster;
  private final String topic;

  /** The result of a Fetch. */
  public record Read(Errors error, long highWatermark, List<StoredRecord> records, int bytes) {
    /** The records' values. */
    public List<String> values() {
      return records.stream()
          .filter(record -> !record.isMarker())
          .map(StoredRecord::value)
          .toList();
    }
  }

  TopicClient(SimulatedCluster cluster, String topic) {
    this.cluster = cluster;
    this.topic = topic;
  }

  void create(int broker, List<Integer> replicas, Map<String, String> configs) {
    var request =
        AdminRequests.createTopic(topic, List.of(replicas), configs).setTimeoutMs(WAIT_MS);
    var response =
        cluster.call(broker, ApiKeys.CREATE_TOPICS, CREATE_VERSION, request, ApiMessage.class);
    List<AdminErrors.Failure> failures = AdminErrors.of(response);
    if (!failures.isEmpty()) {
      throw new IllegalArgumentException(
          "the topic was not created: "
              + failures.get(0).error()
              + ": "
              + failures.get(0).message());
    }
  }

  /** Sends a request over a new connection and waits; returns null if no response arrived. */
  @Nullable ApiMessage call(int broker, ApiKeys api, int version, ApiMessage request) {
    SimulatedCluster.Sent sent = send(broker, api, version, request);
    cluster.await("the end of " + api, () -> !sent.isPending());
    return sent.response();
  }

  /** Sends a request without waiting. */
  public SimulatedCluster.Sent send(int broker, ApiKeys api, int version, ApiMessage request) {
    return cluster.send(broker, ClusterNode.PORT, api, version, request);
  }

  /**
   * Sends a batch.
   *
   * @param acks -1 for all
   */
  public Write produce(int broker, short acks, MemoryRecords batch) {
    ProduceRequestData data = new ProduceRequestData().setAcks(acks).setTimeoutMs(WAIT_MS);
    data.topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(
                        new ProduceRequestData.PartitionProduceData()
                            .setIndex(0)
                            .setRecords(batch))));
    return new Write(batch, send(broker, ApiKeys.PRODUCE, PRODUCE_VERSION, data));
  }

  /**
   * Fetches from an offset as a read_uncommitted consumer, without long polling; null if no
   * response arrived.
   */
  public @Nullable Read read(int broker, long offset) {
    return read(broker, offset, DEFAULT_BYTES, NO_EPOCH);
  }

  /** Fetches with a byte limit and the consumer's current leader epoch. */
  public @Nullable Read read(int broker, long offset, int maxBytes, int leaderEpoch) {
    return read(fetch(broker, fetchRequest(offset, maxBytes, leaderEpoch)));
  }

  /**
   * Fetches as a read_committed consumer and drops aborted records; null if no response arrived.
   */
  public @Nullable Read readCommitted(int broker, long offset) {
    FetchRequestData request = fetchRequest(offset, DEFAULT_BYTES, NO_EPOCH);
    return read(fetch(broker, request.setIsolationLevel(IsolationLevel.READ_COMMITTED.id())));
  }

  private static @Nullable Read read(FetchResponseData.@Nullable PartitionData partition) {
    if (partition == null) {
      return null;
    }
    MemoryRecords records = (MemoryRecords) partition.records();
    return new Read(
        Errors.forCode(partition.errorCode()),
        partition.highWatermark(),
        records == null ? List.of() : StoredRecord.of(records, new AbortFilter(partition)::passes),
        records == null ? 0 : records.sizeInBytes());
  }

  /** The preferred read replica for a consumer in a rack (KIP-392); -1 if the leader serves it. */
  public int readReplica(int broker, String rack) {
    FetchResponseData.PartitionData partition =
        fetch(broker, fetchRequest(0, DEFAULT_BYTES, NO_EPOCH).setRackId(rack));
    return partition == null ? -1 : partition.preferredReadReplica();
  }

  private FetchRequestData fetchRequest(long offset, int maxBytes, int leaderEpoch) {
    return new FetchRequestData()
        .setReplicaState(new FetchRequestData.ReplicaState().setReplicaId(-1))
        .setReplicaId(-1)
        .setMaxWaitMs(0)
        .setMinBytes(0)
        .setMaxBytes(maxBytes)
        .setTopics(
            List.of(
                new FetchRequestData.FetchTopic()
                    .setTopic(topic)
                    .setPartitions(
                        List.of(
                            new FetchRequestData.FetchPartition()
                                .setPartition(0)
                                .setCurrentLeaderEpoch(leaderEpoch)
                                .setFetchOffset(offset)
                                .setPartitionMaxBytes(maxBytes)))));
  }

  private FetchResponseData.@Nullable PartitionData fetch(int broker, FetchRequestData request) {
    ApiMessage response = call(broker, ApiKeys.FETCH, FETCH_VERSION, request);
    return response == null
        ? null
        : ((FetchResponseData) response).responses().get(0).partitions().get(0);
  }

  /**
   * Sends ListOffsets; returns null if no response arrived.
   *
   * @param timestamp Kafka's constant for the earliest or latest offset, or a time
   */
  public ListOffsetsResponseData.@Nullable ListOffsetsPartitionResponse offset(
      int broker, long timestamp, int leaderEpoch) {
    ApiMessage response =
        call(
            broker,
            ApiKeys.LIST_OFFSETS,
            LIST_OFFSETS_VERSION,
            offsetRequest(timestamp, leaderEpoch));
    return response == null
        ? null
        : ((ListOffsetsResponseData) response).topics().get(0).partitions().get(0);
  }

  public ListOffsetsRequestData offsetRequest(long timestamp, int leaderEpoch) {
    return new ListOffsetsRequestData()
        .setReplicaId(-1)
        .setTopics(
            List.of(
                new ListOffsetsRequestData.ListOffsetsTopic()
                    .setName(topic)
                    .setPartitions(
                        List.of(
                            new ListOffsetsRequestData.ListOffsetsPartition()
                                .setPartitionIndex(0)
                                .setCurrentLeaderEpoch(leaderEpoch)
                                .setTimestamp(timestamp)))));
  }

  /**
   * Sends OffsetForLeaderEpoch for {@code epoch}, with the client's current {@code leaderEpoch};
   * returns null if no response arrived.
   */
  public OffsetForLeaderEpochResponseData.@Nullable EpochEndOffset epochEnd(
      int broker, int epoch, int leaderEpoch) {
    OffsetForLeaderEpochRequestData request =
        new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(
            new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                .setTopic(topic)
                .setPartitions(
                    List.of(
                        new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
                            .setPartition(0)
                            .setCurrentLeaderEpoch(leaderEpoch)
                            .setLeaderEpoch(epoch))));
    ApiMessage response = call(broker, ApiKeys.OFFSET_FOR_LEADER_EPOCH, EPOCH_END_VERSION, request);
    return response == null
        ? null
        : ((OffsetForLeaderEpochResponseData) response)
            .topics()
            .iterator()
            .next()
            .partitions()
            .get(0);
  }
}
