package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;

/** AlterPartitionReassignments: moves partitions to other brokers (KIP-455). */
public final class AlterPartitionReassignmentsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public AlterPartitionReassignmentsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    AlterPartitionReassignmentsRequestData data =
        request.data(AlterPartitionReassignmentsRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.alterPartitionReassignments(data, reply),
        new ControllerResponder<AlterPartitionReassignmentsResponseData>(request));
  }
}
