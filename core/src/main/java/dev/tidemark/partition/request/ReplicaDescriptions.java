package dev.tidemark.partition.request;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionLeader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.protocol.Errors;

/** Snapshots of one shard's replicas for the administrative APIs. */
final class ReplicaDescriptions {
  private final Partitions partitions;

  ReplicaDescriptions(Partitions partitions) {
    this.partitions = partitions;
  }

  List<ReplicaSize> sizes(Predicate<LogId> wanted) {
    List<ReplicaSize> sizes = new ArrayList<>();
    partitions.forEach(replica -> {
      PartitionLog log = replica.log();
      if (wanted.test(log.id())) {
        long lag = Math.max(0, replica.highWatermark() - log.logEndOffset());
        sizes.add(new ReplicaSize(log.id(), log.sizeInBytes(), log.files().closedBytes(), lag));
      }
    });
    return sizes;
  }

  PartitionResponse producers(String topic, int index) {
    PartitionResponse response = new PartitionResponse().setPartitionIndex(index);
    if (!Topic.isValid(topic)) {
      return response
          .setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code())
          .setErrorMessage("'" + topic + "' is not a topic name.");
    }
    PartitionLeader partition = partitions.find(topic, index);
    if (partition == null) {
      return response.setErrorCode(partitions.missing(topic, index).code());
    }
    for (ProducerEntry producer : partition.log().producers().entries()) {
      response.activeProducers().add(describe(producer));
    }
    return response;
  }

  private static ProducerState describe(ProducerEntry producer) {
    return new ProducerState()
        .setProducerId(producer.producerId())
        .setProducerEpoch(producer.epoch())
        .setLastSequence(producer.lastSequence())
        .setLastTimestamp(producer.lastTimestampMs())
        .setCoordinatorEpoch(producer.coordinatorEpoch())
        .setCurrentTxnStartOffset(producer.currentTxnFirstOffset());
  }
}
