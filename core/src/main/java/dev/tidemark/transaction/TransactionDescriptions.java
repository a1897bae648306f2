package dev.tidemark.transaction;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.jspecify.annotations.Nullable;

/** The responses of DescribeTransactions and ListTransactions (KIP-664). */
final class TransactionDescriptions {
  private TransactionDescriptions() {}

  static DescribeTransactionsResponseData.TransactionState describe(
      String id, Errors error, @Nullable TransactionRecord record) {
    var result = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
    if (record == null) {
      return result.setErrorCode(
          (error == Errors.NONE ? Errors.TRANSACTIONAL_ID_NOT_FOUND : error).code());
    }
    TopicPartitions.byTopic(record.partitions())
        .forEach((topic, indexes) ->
            result.topics().add(new TopicData().setTopic(topic).setPartitions(indexes)));
    return result
        .setProducerId(record.producer().id())
        .setProducerEpoch(record.producer().epoch())
        .setTransactionState(record.state().stateName())
        .setTransactionTimeoutMs(record.timeoutMs())
        .setTransactionStartTimeMs(record.startMs());
  }

  static ListTransactionsResponseData list(
      List<StatePartition> partitions,
      ListTransactionsRequestData request,
      Predicate<String> matchesPattern,
      long nowMs) {
    ListTransactionsResponseData response = new ListTransactionsResponseData();
    if (partitions.stream().anyMatch(partition -> partition.availability() != Errors.NONE)) {
      return response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    }
    Set<Long> producerIds = new HashSet<>(request.producerIdFilters());
    Set<String> states = new LinkedHashSet<>(request.stateFilters());
    states.stream()
        .filter(name -> TransactionState.fromName(name).isEmpty())
        .forEach(response.unknownStateFilters()::add);
    long minAgeMs = request.durationFilter();
    for (StatePartition partition : partitions) {
      partition.forEach((id, record) -> {
        if ((producerIds.isEmpty() || producerIds.contains(record.producer().id()))
            && (states.isEmpty() || states.contains(record.state().stateName()))
            && (minAgeMs < 0 || nowMs - record.startMs() > minAgeMs)
            && matchesPattern.test(id)) {
          response
              .transactionStates()
              .add(
                  new ListTransactionsResponseData.TransactionState()
                      .setTransactionalId(id)
                      .setProducerId(record.producer().id())
                      .setTransactionState(record.state().stateName()));
        }
      });
    }
    return response;
  }
}
