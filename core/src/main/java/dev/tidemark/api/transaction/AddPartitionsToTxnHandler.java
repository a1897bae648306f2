package dev.tidemark.api.transaction;

import dev.tidemark.api.PendingResults;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;

/**
 * AddPartitionsToTxn: sent by producers up to version 3, and by partition leaders from version 4
 * on.
 */
public final class AddPartitionsToTxnHandler implements RequestHandler {
  private static final short LAST_VERSION_FOR_CLIENTS = 3;

  private final TransactionCoordinator coordinator;

  public AddPartitionsToTxnHandler(TransactionCoordinator coordinator) {
    this.coordinator = coordinator;
  }

  @Override
  public void handle(Request request) {
    AddPartitionsToTxnRequestData data = request.data(AddPartitionsToTxnRequestData.class);
    if (request.version() <= LAST_VERSION_FOR_CLIENTS) {
      handleProducer(request, data);
      return;
    }
    List<AddPartitionsToTxnResult> results = new ArrayList<>();
    PendingResults pending =
        new PendingResults(() ->
            request.respond(
                new AddPartitionsToTxnResponseData()
                    .setResultsByTransaction(
                        new AddPartitionsToTxnResultCollection(results.iterator()))));
    for (AddPartitionsToTxnTransaction transaction : data.transactions()) {
      Consumer<AddPartitionsToTxnResult> slot = pending.nextIn(results);
      coordinator.addPartitionsInBatch(
          transaction,
          errors ->
              slot.accept(
                  AddPartitionsToTxnResponse.resultForTransaction(
                      transaction.transactionalId(), errors)));
    }
    pending.allRequested();
  }

  private void handleProducer(Request request, AddPartitionsToTxnRequestData data) {
    List<TopicPartition> partitions =
        AddPartitionsToTxnRequest.getPartitions(data.v3AndBelowTopics());
    if (partitions.stream().anyMatch(one -> Topic.isInternal(one.topic()))) {
      Map<TopicPartition, Errors> errors = new LinkedHashMap<>();
      for (TopicPartition one : partitions) {
        boolean internal = Topic.isInternal(one.topic());
        errors.put(
            one, internal ? Errors.TOPIC_AUTHORIZATION_FAILED : Errors.OPERATION_NOT_ATTEMPTED);
      }
      respondToProducer(request, errors);
      return;
    }
    AddPartitionsToTxnTransaction transaction =
        new AddPartitionsToTxnTransaction()
            .setTransactionalId(data.v3AndBelowTransactionalId())
            .setProducerId(data.v3AndBelowProducerId())
            .setProducerEpoch(data.v3AndBelowProducerEpoch())
            .setTopics(data.v3AndBelowTopics());
    coordinator.addPartitions(transaction, false, errors -> respondToProducer(request, errors));
  }

  private static void respondToProducer(Request request, Map<TopicPartition, Errors> errors) {
    errors.replaceAll(
        (partition, error) -> LegacyErrors.forTransaction(error, request.api(), request.version()));
    request.respond(
        new AddPartitionsToTxnResponseData()
            .setResultsByTopicV3AndBelow(
                AddPartitionsToTxnResponse.resultForTransaction("", errors).topicResults()));
  }
}
