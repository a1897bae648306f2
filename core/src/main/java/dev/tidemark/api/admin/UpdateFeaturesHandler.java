package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;

/** UpdateFeatures: changes the finalized feature levels (KIP-584). */
public final class UpdateFeaturesHandler implements RequestHandler {
  private final ControllerCalls controller;

  public UpdateFeaturesHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    UpdateFeaturesRequestData data = request.data(UpdateFeaturesRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.updateFeatures(data, request.version(), reply),
        new ControllerResponder<UpdateFeaturesResponseData>(request));
  }
}
