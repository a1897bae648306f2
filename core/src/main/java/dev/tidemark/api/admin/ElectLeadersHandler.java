package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;

/** ElectLeaders: runs preferred or unclean leader elections (KIP-460). */
public final class ElectLeadersHandler implements RequestHandler {
  private final ControllerCalls controller;

  public ElectLeadersHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    ElectLeadersRequestData data = request.data(ElectLeadersRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.electLeaders(data, reply),
        new ControllerResponder<ElectLeadersResponseData>(request));
  }
}
