package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.TWO_PHASE_COMMIT;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import dev.tidemark.acl.Permissions;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.Request;
import dev.tidemark.protocol.field.FilteredField;
import dev.tidemark.protocol.request.KeyedCollections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;

/** The rules of the APIs for producer ids and transactions. */
final class TxnRules {
  private static final short LAST_ADD_PARTITIONS_VERSION_FOR_CLIENTS = 3;

  private TxnRules() {}

  static boolean initProducerId(Request request, Permissions caller) {
    InitProducerIdRequestData data = request.data(InitProducerIdRequestData.class);
    String id = data.transactionalId();
    if (id == null) {
      return caller.hasOnCluster(IDEMPOTENT_WRITE)
          || caller.allowsOnSomeTopic(WRITE)
          || Filter.require(request, Errors.CLUSTER_AUTHORIZATION_FAILED);
    }
    return mayWrite(request, caller, id)
        && (!data.enable2Pc()
            || Filter.require(request, caller.check(TWO_PHASE_COMMIT, TRANSACTIONAL_ID, id)));
  }

  static boolean addPartitions(Request request, Permissions caller) {
    if (request.version() > LAST_ADD_PARTITIONS_VERSION_FOR_CLIENTS) {
      return AccessRule.cluster(CLUSTER_ACTION).admit(request, caller);
    }
    AddPartitionsToTxnRequestData data = request.data(AddPartitionsToTxnRequestData.class);
    if (!mayWrite(request, caller, data.v3AndBelowTransactionalId())) {
      return false;
    }
    Map<TopicPartition, Errors> errors = new LinkedHashMap<>();
    for (TopicPartition one : AddPartitionsToTxnRequest.getPartitions(data.v3AndBelowTopics())) {
      errors.put(one, caller.check(WRITE, TOPIC, one.topic()));
    }
    if (!errors.containsValue(Errors.TOPIC_AUTHORIZATION_FAILED)) {
      return true;
    }
    // Partitions are added together or not at all.
    errors.replaceAll(
        (one, error) -> error == Errors.NONE ? Errors.OPERATION_NOT_ATTEMPTED : error);
    request.respond(
        new AddPartitionsToTxnResponseData()
            .setResultsByTopicV3AndBelow(
                AddPartitionsToTxnResponse.resultForTransaction("", errors).topicResults()));
    return false;
  }

  static boolean addOffsets(Request request, Permissions caller) {
    AddOffsetsToTxnRequestData data = request.data(AddOffsetsToTxnRequestData.class);
    return mayWrite(request, caller, data.transactionalId())
        && Filter.require(request, caller.check(READ, GROUP, data.groupId()));
  }

  static boolean end(Request request, Permissions caller) {
    return mayWrite(request, caller, request.data(EndTxnRequestData.class).transactionalId());
  }

  /**
   * Admits a transaction coordinator (CLUSTER_ACTION), or an operator who aborts a hanging
   * transaction (ALTER).
   */
  static boolean writeMarkers(Request request, Permissions caller) {
    return caller.hasOnCluster(ALTER) || AccessRule.cluster(CLUSTER_ACTION).admit(request, caller);
  }

  static boolean describe(Request request, Permissions caller) {
    List<String> ids = request.data(DescribeTransactionsRequestData.class).transactionalIds();
    return new Filter<>(request, DescribeTransactionsResponseData.class)
        .amend(response -> {
          for (TransactionState state : response.transactionStates()) {
            KeyedCollections.removeIf(
                state.topics(), topic -> !caller.has(DESCRIBE, TOPIC, topic.topic()));
          }
        })
        .remove(
            ids,
            id -> caller.check(DESCRIBE, TRANSACTIONAL_ID, id),
            (response, id, error) ->
                response.setTransactionStates(
                    Filter.plus(
                        response.transactionStates(),
                        new TransactionState().setTransactionalId(id).setErrorCode(error.code()))))
        .admitIfAny(ids);
  }

  static boolean list(Request request, Permissions caller) {
    return new Filter<>(request, ListTransactionsResponseData.class)
        .precheck(
            caller,
            response -> response.transactionStates().stream(),
            state -> caller.has(DESCRIBE, TRANSACTIONAL_ID, state.transactionalId()))
        .amend(response -> {
          int all = response.transactionStates().size();
          response.setTransactionStates(
              Filter.only(
                  response.transactionStates(),
                  state -> caller.has(DESCRIBE, TRANSACTIONAL_ID, state.transactionalId())));
          FilteredField.respond(
              request.body().data(), response, () -> response.transactionStates().size() < all);
        })
        .admit();
  }

  private static boolean mayWrite(Request request, Permissions caller, String transactionalId) {
    return Filter.require(request, caller.check(WRITE, TRANSACTIONAL_ID, transactionalId));
  }
}
