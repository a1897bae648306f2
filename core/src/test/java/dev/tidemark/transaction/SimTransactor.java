package dev.tidemark.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.ProduceRequest;

/** A transactional producer's requests to a {@link SimBroker}, with transaction version 1 or 2. */
final class SimTransactor {
  static final int TIMEOUT_MS = 60_000;

  SimBroker broker;
  long producerId = -1;
  short epoch = -1;
  private final String id;
  private final boolean version2;
  private final Map<String, Integer> sequences = new HashMap<>();

  SimTransactor(SimBroker broker, String id, boolean version2) {
    this.broker = broker;
    this.id = id;
    this.version2 = version2;
    findCoordinator(CoordinatorType.TRANSACTION, id);
  }

  private void findCoordinator(CoordinatorType type, String key) {
    var data = new FindCoordinatorRequestData().setKeyType(type.id()).setKey(key);
    var found =
        broker.call(
            new FindCoordinatorRequest.Builder(data).build((short) 3),
            FindCoordinatorResponse.class);
    assertThat(found.error()).isEqualTo(Errors.NONE);
    broker.advanceMs(200);
  }

  /** Returns a copy of this producer's current state, for sending delayed requests. */
  SimTransactor copy() {
    SimTransactor copy = new SimTransactor(broker, id, version2);
    copy.producerId = producerId;
    copy.epoch = epoch;
    copy.sequences.putAll(sequences);
    return copy;
  }

  SimTransactor started() {
    assertThat(init(TIMEOUT_MS)).isEqualTo(Errors.NONE);
    return this;
  }

  Errors init(int timeoutMs) {
    var data =
        new InitProducerIdRequestData()
            .setTransactionalId(id)
            .setTransactionTimeoutMs(timeoutMs)
            .setProducerId(producerId)
            .setProducerEpoch(epoch);
    var response = (InitProducerIdResponseData) call(data, 5);
    return adopt(response.errorCode(), response.producerId(), response.producerEpoch());
  }

  private Errors adopt(short error, long newId, short newEpoch) {
    if (error == 0 && newId >= 0) {
      producerId = newId;
      epoch = newEpoch;
      sequences.clear();
    }
    return Errors.forCode(error);
  }

  Errors add(String topic) {
    var data =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(producerId)
            .setV3AndBelowProducerEpoch(epoch);
    data.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
    var response = (AddPartitionsToTxnResponseData) call(data, 3);
    return Errors.forCode(
        response
            .resultsByTopicV3AndBelow()
            .find(topic)
            .resultsByPartition()
            .find(0)
            .partitionErrorCode());
  }

  /**
   * The entry that a leader sends to the coordinator before this producer's first write to the
   * topic.
   */
  AddPartitionsToTxnTransaction verification(String topic) {
    var transaction =
        new AddPartitionsToTxnTransaction()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch);
    transaction
        .topics()
        .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
    return transaction;
  }

  /** Adds the partition where the version needs that, and writes one record. */
  void send(String topic, String value) {
    if (!version2) {
      assertThat(add(topic)).isEqualTo(Errors.NONE);
    }
    assertThat(produce(topic, value)).isEqualTo(Errors.NONE);
  }

  Errors produce(String topic, String value) {
    return produced(topic, await(startProduce(topic, value)));
  }

  SimExchange startProduce(String topic, String value) {
    MemoryRecords records =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            producerId,
            epoch,
            sequences.getOrDefault(topic, 0),
            new SimpleRecord(broker.clock().wallMs(), value.getBytes(UTF_8)));
    var data =
        new ProduceRequestData().setTransactionalId(id).setAcks((short) -1).setTimeoutMs(1000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    return broker.send(new ProduceRequest(data, (short) (version2 ? 12 : 11)));
  }

  Errors produced(String topic, SimExchange exchange) {
    Errors error = Errors.forCode(SimClient.acknowledged(exchange).errorCode());
    sequences.merge(topic, error == Errors.NONE ? 1 : 0, Integer::sum);
    return error;
  }

  Errors end(boolean commit) {
    var data =
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setCommitted(commit);
    var response = (EndTxnResponseData) call(data, version2 ? 5 : 4);
    return adopt(response.errorCode(), response.producerId(), response.producerEpoch());
  }

  Errors sendOffset(String group, String topic, long offset, boolean added) {
    return sendOffsets(group, topic, 1, offset, added);
  }

  Errors sendOffsets(String group, String topic, int partitions, long offset, boolean added) {
    findCoordinator(CoordinatorType.GROUP, group);
    if (added && !version2) {
      var add =
          new AddOffsetsToTxnRequestData()
              .setTransactionalId(id)
              .setProducerId(producerId)
              .setProducerEpoch(epoch)
              .setGroupId(group);
      assertThat(((AddOffsetsToTxnResponseData) call(add, 4)).errorCode()).isZero();
    }
    var data =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(id)
            .setProducerId(producerId)
            .setProducerEpoch(epoch)
            .setGroupId(group);
    data.topics()
        .add(
            new TxnOffsetCommitRequestTopic()
                .setName(topic)
                .setPartitions(
                    IntStream.range(0, partitions)
                        .mapToObj(i ->
                            new TxnOffsetCommitRequestPartition()
                                .setPartitionIndex(i)
                                .setCommittedOffset(offset))
                        .toList()));
    var response = (TxnOffsetCommitResponseData) call(data, version2 ? 5 : 4);
    return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
  }

  /** Returns the name of the transaction's state, or of the error. */
  String state() {
    var data = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
    var state = ((DescribeTransactionsResponseData) call(data, 0)).transactionStates().get(0);
    return state.errorCode() == 0
        ? state.transactionState()
        : Errors.forCode(state.errorCode()).name();
  }

  ApiMessage call(ApiMessage data, int version) {
    AbstractRequest request =
        AbstractRequest.parseRequest(
                ApiKeys.forId(data.apiKey()),
                (short) version,
                MessageUtil.toByteBufferAccessor(data, (short) version))
            .request;
    return await(broker.send(request)).response().data();
  }

  private SimExchange await(SimExchange exchange) {
    for (int i = 0; i < 10 && !exchange.hasResponse(); i++) {
      broker.advanceMs(100);
    }
    return exchange;
  }
}
