package dev.tidemark.api.transaction;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.List;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;

/** DescribeTransactions: the state of transactional ids that this broker coordinates (KIP-664). */
public final class DescribeTransactionsHandler implements RequestHandler {
  private final TransactionCoordinator coordinator;

  public DescribeTransactionsHandler(TransactionCoordinator coordinator) {
    this.coordinator = coordinator;
  }

  @Override
  public void handle(Request request) {
    List<String> ids = request.data(DescribeTransactionsRequestData.class).transactionalIds();
    request.respond(
        new DescribeTransactionsResponseData()
            .setTransactionStates(ids.stream().map(coordinator::describe).toList()));
  }
}
