package dev.tidemark.api.transaction;

import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.LegacyErrors;
import dev.tidemark.transaction.ProducerIds;
import dev.tidemark.transaction.TransactionCoordinator;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/** InitProducerId, for idempotent and transactional producers (KIP-98, KIP-360). */
public final class InitProducerIdHandler implements RequestHandler {
  private static final int NONE = -1;

  private final ProducerIds producerIds;
  private final TransactionCoordinator coordinator;

  public InitProducerIdHandler(ProducerIds producerIds, TransactionCoordinator coordinator) {
    this.producerIds = producerIds;
    this.coordinator = coordinator;
  }

  @Override
  public void handle(Request request) {
    InitProducerIdRequestData data = request.data(InitProducerIdRequestData.class);
    if (isIncomplete(data)) {
      respond(request, TransactionCoordinator.Result.failed(Errors.INVALID_REQUEST));
    } else if (data.transactionalId() != null) {
      coordinator.initProducerId(
          data, request.client().principalAndHost(), result -> respond(request, result));
    } else {
      producerIds.next(
          Reply.of(
              id -> respond(request, new TransactionCoordinator.Result(Errors.NONE, id, (short) 0)),
              request::fail));
    }
  }

  /** True for a producer id without an epoch or vice versa, and for an empty transactional id. */
  private static boolean isIncomplete(InitProducerIdRequestData data) {
    boolean hasId = data.producerId() != NONE;
    boolean hasEpoch = data.producerEpoch() != NONE;
    return hasId != hasEpoch
        || (data.transactionalId() != null && data.transactionalId().isEmpty());
  }

  private static void respond(Request request, TransactionCoordinator.Result result) {
    request.respond(
        new InitProducerIdResponseData()
            .setErrorCode(
                LegacyErrors.forTransaction(result.error(), request.api(), request.version())
                    .code())
            .setProducerId(result.producerId())
            .setProducerEpoch(result.producerEpoch()));
  }
}
