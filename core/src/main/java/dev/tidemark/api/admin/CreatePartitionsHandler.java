package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.topic.SpaceForPartitions;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;

/** CreatePartitions: adds partitions to topics (KIP-195). */
public final class CreatePartitionsHandler implements RequestHandler {
  private final ControllerCalls controller;
  private final SpaceForPartitions freeSpace;

  public CreatePartitionsHandler(ControllerCalls controller, SpaceForPartitions freeSpace) {
    this.controller = controller;
    this.freeSpace = freeSpace;
  }

  @Override
  public void handle(Request request) {
    CreatePartitionsRequestData data = request.data(CreatePartitionsRequestData.class);
    freeSpace.check(
        () ->
            controller.callFor(
                ForwardingHandler.clientOf(request),
                (active, reply) -> active.createPartitions(data, reply),
                new ControllerResponder<CreatePartitionsResponseData>(request)),
        request::fail);
  }
}
