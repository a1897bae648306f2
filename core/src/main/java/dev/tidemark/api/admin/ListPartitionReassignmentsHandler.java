package dev.tidemark.api.admin;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.api.ForwardingHandler;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;

/** ListPartitionReassignments: the reassignments in progress (KIP-455). */
public final class ListPartitionReassignmentsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public ListPartitionReassignmentsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    ListPartitionReassignmentsRequestData data =
        request.data(ListPartitionReassignmentsRequestData.class);
    controller.callFor(
        ForwardingHandler.clientOf(request),
        (active, reply) -> active.listPartitionReassignments(data, reply),
        new ControllerResponder<ListPartitionReassignmentsResponseData>(request));
  }
}
