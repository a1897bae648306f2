package dev.tidemark.api.admin;

import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;

/** UnregisterBroker: removes the registration of a decommissioned broker. */
public final class UnregisterBrokerHandler implements RequestHandler {
  private final ControllerCalls controller;

  public UnregisterBrokerHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    int brokerId = request.data(UnregisterBrokerRequestData.class).brokerId();
    controller.<Integer>callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.unregisterBroker(brokerId, reply),
        Reply.of(removedId -> request.respond(new UnregisterBrokerResponseData()), request::fail));
  }
}
