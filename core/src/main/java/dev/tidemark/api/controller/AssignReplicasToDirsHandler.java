package dev.tidemark.api.controller;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.AssignReplicasToDirsResponseData;

/** AssignReplicasToDirs: a broker reports the log directories of its replicas (KIP-858). */
public final class AssignReplicasToDirsHandler implements RequestHandler {
  private final ControllerCalls controller;

  public AssignReplicasToDirsHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    AssignReplicasToDirsRequestData data = request.data(AssignReplicasToDirsRequestData.class);
    controller.call(
        (active, reply) -> active.assignReplicasToDirs(data, reply),
        new ControllerResponder<AssignReplicasToDirsResponseData>(request));
  }
}
