package dev.tidemark.api.controller;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;

/** AlterPartition: a leader changes the ISR of its partitions (KIP-497). */
public final class AlterPartitionHandler implements RequestHandler {
  private final ControllerCalls controller;

  public AlterPartitionHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    AlterPartitionRequestData data = request.data(AlterPartitionRequestData.class);
    controller.call(
        (active, reply) -> active.alterPartition(data, reply),
        new ControllerResponder<AlterPartitionResponseData>(request));
  }
}
