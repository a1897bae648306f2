package dev.tidemark.testkit.engine;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Sends requests to one broker's transaction coordinator. */
final class TransactionCalls {
  private final NodeCalls calls;

  TransactionCalls(NodeCalls calls) {
    this.calls = calls;
  }

  /**
   * The id's state, or "Dead" for an unknown id. Null unless this broker is the id's coordinator
   * and has finished loading.
   */
  @Nullable String state(String transactionalId) throws IOException {
    var found = describe(transactionalId);
    return switch (Errors.forCode(found.errorCode())) {
      case NONE -> found.transactionState();
      case TRANSACTIONAL_ID_NOT_FOUND -> "Dead";
      default -> null;
    };
  }

  private DescribeTransactionsResponseData.TransactionState describe(String id) throws IOException {
    var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
    var response =
        (DescribeTransactionsResponseData)
            calls.send(ApiKeys.DESCRIBE_TRANSACTIONS, (short) 0, request);
    return response.transactionStates().get(0);
  }

  /**
   * The transactional ids in PrepareCommit or PrepareAbort; null while the coordinator is loading.
   */
  @Nullable Set<String> prepared() throws IOException {
    var request =
        new ListTransactionsRequestData().setStateFilters(List.of("PrepareCommit", "PrepareAbort"));
    var response =
        (ListTransactionsResponseData) calls.send(ApiKeys.LIST_TRANSACTIONS, (short) 0, request);
    return response.errorCode() != Errors.NONE.code()
        ? null
        : response.transactionStates().stream()
            .map(ListTransactionsResponseData.TransactionState::transactionalId)
            .collect(Collectors.toSet());
  }

  /**
   * Sends InitProducerId with the id's current transaction timeout, which the broker is known to
   * accept.
   */
  Errors initProducerId(String transactionalId) throws IOException {
    var known = describe(transactionalId);
    if (known.errorCode() != Errors.NONE.code()) {
      return Errors.forCode(known.errorCode());
    }
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(transactionalId)
            .setTransactionTimeoutMs(known.transactionTimeoutMs());
    var response =
        (InitProducerIdResponseData) calls.send(ApiKeys.INIT_PRODUCER_ID, (short) 4, request);
    return Errors.forCode(response.errorCode());
  }
}
