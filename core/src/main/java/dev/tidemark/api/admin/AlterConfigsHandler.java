package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;

/** AlterConfigs: the older form, which replaces all configs of a resource. */
public final class AlterConfigsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public AlterConfigsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    AlterConfigsRequestData data = request.data(AlterConfigsRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.alterConfigs(data, reply),
        new ControllerResponder<AlterConfigsResponseData>(request));
  }
}
