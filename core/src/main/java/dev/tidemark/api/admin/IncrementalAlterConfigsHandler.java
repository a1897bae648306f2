package dev.tidemark.api.admin;

import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;

/**
 * IncrementalAlterConfigs: changes individual configs, with immediate effect (KIP-339). Logger
 * levels are changed on this broker, and all other configs by the controller.
 */
public final class IncrementalAlterConfigsHandler implements RequestHandler {
  private final Alterer controller;
  private final LoggerConfigs loggers;

  /** Changes configs through the active controller, and replies on the request's shard. */
  @FunctionalInterface
  public interface Alterer {
    void alter(
        Request request,
        IncrementalAlterConfigsRequestData data,
        Reply<IncrementalAlterConfigsResponseData> reply);

    /** Calls the controller in this process. */
    static Alterer of(ControllerCalls controller) {
      return (request, data, reply) ->
          controller.callFor(
              ForwardingHandler.clientOf(request),
              (active, done) -> active.incrementalAlterConfigs(data, done),
              reply);
    }
  }

  public IncrementalAlterConfigsHandler(ControllerCalls controller, LoggerConfigs loggers) {
    this(Alterer.of(controller), loggers);
  }

  public IncrementalAlterConfigsHandler(Alterer controller, LoggerConfigs loggers) {
    this.controller = controller;
    this.loggers = loggers;
  }

  @Override
  public void handle(Request request) {
    IncrementalAlterConfigsRequestData data =
        request.data(IncrementalAlterConfigsRequestData.class);
    List<AlterConfigsResourceResponse> loggerResults = new ArrayList<>();
    IncrementalAlterConfigsRequestData others =
        new IncrementalAlterConfigsRequestData().setValidateOnly(data.validateOnly());
    for (AlterConfigsResource resource : data.resources()) {
      if (resource.resourceType() == ConfigResource.Type.BROKER_LOGGER.id()) {
        loggerResults.add(loggers.alter(resource, data.validateOnly()));
      } else {
        others.resources().add(resource.duplicate());
      }
    }
    if (others.resources().isEmpty()) {
      request.respond(new IncrementalAlterConfigsResponseData().setResponses(loggerResults));
      return;
    }
    controller.alter(
        request,
        others,
        Reply.of(
            result -> {
              result.responses().addAll(loggerResults);
              request.respond(result);
            },
            request::fail));
  }
}
