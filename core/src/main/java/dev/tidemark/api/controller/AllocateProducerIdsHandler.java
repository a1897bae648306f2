package dev.tidemark.api.controller;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.message.AllocateProducerIdsResponseData;
import org.apache.kafka.server.common.ProducerIdsBlock;

/** AllocateProducerIds: gives a broker its own block of producer ids (KIP-730). */
public final class AllocateProducerIdsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public AllocateProducerIdsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    AllocateProducerIdsRequestData data = request.data(AllocateProducerIdsRequestData.class);
    controller.<ProducerIdsBlock>call(
        (active, reply) -> active.allocateProducerIds(data.brokerId(), data.brokerEpoch(), reply),
        Reply.of(
            block ->
                request.respond(
                    new AllocateProducerIdsResponseData()
                        .setProducerIdStart(block.firstProducerId())
                        .setProducerIdLen(block.size())),
            request::fail));
  }
}
