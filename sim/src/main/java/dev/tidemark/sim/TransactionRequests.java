package dev.tidemark.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/**
 * Builds the requests of one transactional producer, and tracks its producer id, epoch and
 * sequences. The caller sends the requests.
 */
public final class TransactionRequests {
  private static final int PRODUCE_TIMEOUT_MS = 2_000;

  private final String id;
  private final String topic;
  private final boolean version2;
  private final Map<Integer, Integer> sequences = new HashMap<>();
  private long producerId = -1;
  private short epoch = -1;

  /** A request and its version. */
  public record Call(int version, ApiMessage data) {
    public ApiKeys api() {
      return ApiKeys.forId(data.apiKey());
    }
  }

  /**
   * If {@code version2} is false, the requests follow the protocol before KIP-890, as librdkafka's
   * do.
   */
  public TransactionRequests(String id, String topic, boolean version2) {
    this.id = id;
    this.topic = topic;
    this.version2 = version2;
  }

  public boolean isVersion2() {
    return version2;
  }

  public long producerId() {
    return producerId;
  }

  public short epoch() {
    return epoch;
  }

  public static Call findCoordinator(CoordinatorType type, String key) {
    return new Call(3, new FindCoordinatorRequestData().setKeyType(type.id()).setKey(key));
  }

  /**
   * An InitProducerId request. The first one starts a new producer; later ones bump its epoch
   * (KIP-360).
   */
  public Call init(int timeoutMs) {
    return new Call(
        4,
        new InitProducerIdRequestData()
            .setTransactionalId(id)
            .setTransactionTimeoutMs(timeoutMs)
            .setProducerId(producerId)
            .setProducerEpoch(epoch));
  }

  public Call addPartition(int partition) {
    var data =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producerId)
            .setV3AndBelowProducerEpoch(epoch);
    data.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(partition)));
    return new Call(3, data);
  }

  /** The producer's next batch for a partition. */
  public MemoryRecords batch(int partition, SimpleRecord... records) {
    int sequence = sequences.merge(partition, records.length, Integer::sum) - records.length;
    return MemoryRecords.withTransactionalRecords(
        Compression.NONE, producerId, epoch, sequence, records);
  }

  public Call produce(int partition, int acks, MemoryRecords batch) {
    return produce(acks, Map.of(partition, batch));
  }

  /** A Produce request with a batch for each partition. */
  public Call produce(int acks, Map<Integer, MemoryRecords> batches) {
    var data =
        new ProduceRequestData()
            .setTransactionalId(id)
            .setAcks((short) acks)
            .setTimeoutMs(PRODUCE_TIMEOUT_MS);
    var topicData = new TopicProduceData().setName(topic);
    batches.forEach((partition, batch) ->
        topicData
            .partitionData()
            .add(new PartitionProduceData().setIndex(partition).setRecords(batch)));
    data.topicData().add(topicData);
    return new Call(version2 ? 12 : 10, data);
  }

  public Call addOffsets(String group) {
    return new Call(
        3,
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(group));
  }

  public Call commitOffset(String group, int partition, long offset) {
    var position =
        new TxnOffsetCommitRequestPartition()
            .setPartitionIndex(partition)
            .setCommittedOffset(offset);
    var ofTopic = new TxnOffsetCommitRequestTopic().setName(topic).setPartitions(List.of(position));
    return new Call(
        version2 ? 5 : 3,
        new TxnOffsetCommitRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(group)
            .setTopics(List.of(ofTopic)));
  }

  /**
   * An OffsetFetch request that fails with UNSTABLE_OFFSET_COMMIT while a transaction has a pending
   * offset commit (KIP-447).
   */
  public Call fetchStableOffset(String group, int partition) {
    var ofTopic =
        new OffsetFetchRequestTopics().setName(topic).setPartitionIndexes(List.of(partition));
    var ofGroup = new OffsetFetchRequestGroup().setGroupId(group).setTopics(List.of(ofTopic));
    return new Call(
        9, new OffsetFetchRequestData().setRequireStable(true).setGroups(List.of(ofGroup)));
  }

  public Call end(boolean commit) {
    return new Call(
        version2 ? 5 : 3,
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setCommitted(commit));
  }

  /** Adopts the producer id and epoch of a successful response, if it has them. */
  public void onSuccess(ApiMessage response) {
    if (response instanceof InitProducerIdResponseData init) {
      adopt(init.producerId(), init.producerEpoch());
    } else if (version2 && response instanceof EndTxnResponseData end) {
      adopt(end.producerId(), end.producerEpoch());
    }
  }

  private void adopt(long newId, short newEpoch) {
    producerId = newId;
    epoch = newEpoch;
    sequences.clear();
  }

  /** The error in the response to any of these requests; NETWORK_EXCEPTION without a response. */
  public static Errors errorOf(@Nullable ApiMessage response) {
    return response == null ? Errors.NETWORK_EXCEPTION : Errors.forCode(errorCode(response));
  }

  private static short errorCode(ApiMessage response) {
    return switch (response) {
      case ProduceResponseData data ->
          data.responses().iterator().next().partitionResponses().get(0).errorCode();
      case AddPartitionsToTxnResponseData data -> {
        var topic = data.resultsByTopicV3AndBelow().iterator().next();
        yield topic.resultsByPartition().iterator().next().partitionErrorCode();
      }
      case TxnOffsetCommitResponseData data -> data.topics().get(0).partitions().get(0).errorCode();
      case OffsetFetchResponseData data -> {
        var group = data.groups().get(0);
        yield group.errorCode() != 0
            ? group.errorCode()
            : group.topics().get(0).partitions().get(0).errorCode();
      }
      case AddOffsetsToTxnResponseData data -> data.errorCode();
      case InitProducerIdResponseData data -> data.errorCode();
      case FindCoordinatorResponseData data -> data.errorCode();
      default -> ((EndTxnResponseData) response).errorCode();
    };
  }
}
