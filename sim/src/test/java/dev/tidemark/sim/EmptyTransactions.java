package dev.tidemark.sim;

import java.util.List;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Transactions without records, whose coordinator is broker 1. */
final class EmptyTransactions {
  private EmptyTransactions() {}

  /** Returns once the decision is committed; the marker for partition 0 may follow later. */
  static void commit(ClusterDriver cluster, String topic) {
    var producer = initProducer(cluster);
    addPartition(cluster, producer, topic);
    var end =
        new EndTxnRequestData()
            .setTransactionalId("id")
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setCommitted(true);
    call(cluster, end, 3);
  }

  static InitProducerIdResponseData initProducer(ClusterDriver cluster) {
    var init =
        new InitProducerIdRequestData().setTransactionalId("id").setTransactionTimeoutMs(60_000);
    return (InitProducerIdResponseData) call(cluster, init, 4);
  }

  /** Adds partition 0 to the transaction of the transactional id "id". */
  static void addPartition(
      ClusterDriver cluster, InitProducerIdResponseData producer, String topic) {
    var add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId("id")
            .setV3AndBelowProducerId(producer.producerId())
            .setV3AndBelowProducerEpoch(producer.producerEpoch());
    add.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
    call(cluster, add, 3);
  }

  private static Object call(ClusterDriver cluster, ApiMessage request, int version) {
    return cluster.awaitResult(
        cluster.send(1, ApiKeys.forId(request.apiKey()), (short) version, request, any -> any));
  }
}
