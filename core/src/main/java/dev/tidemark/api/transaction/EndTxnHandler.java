package dev.tidemark.api.transaction;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.transaction.TransactionCoordinator;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

/** EndTxn: commits or aborts. From version 5 on, the producer gets a new epoch (KIP-890). */
public final class EndTxnHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_EPOCH_BUMP = 5;

  private final TransactionCoordinator coordinator;

  public EndTxnHandler(TransactionCoordinator coordinator) {
    this.coordinator = coordinator;
  }

  @Override
  public void handle(Request request) {
    coordinator.endTransaction(
        request.data(EndTxnRequestData.class),
        request.version() >= FIRST_VERSION_WITH_EPOCH_BUMP,
        result -> {
          Errors error =
              LegacyErrors.forTransaction(result.error(), request.api(), request.version());
          request.respond(
              new EndTxnResponseData()
                  .setErrorCode(error.code())
                  .setProducerId(result.producerId())
                  .setProducerEpoch(result.producerEpoch()));
        });
  }
}
