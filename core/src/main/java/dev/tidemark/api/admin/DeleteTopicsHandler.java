package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;

/** DeleteTopics: by name or by id (KIP-516). */
public final class DeleteTopicsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public DeleteTopicsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    DeleteTopicsRequestData data = request.data(DeleteTopicsRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.deleteTopics(data, reply),
        new ControllerResponder<DeleteTopicsResponseData>(request));
  }
}
