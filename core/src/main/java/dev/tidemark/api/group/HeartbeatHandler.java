package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.HeartbeatRequestData;

/** Heartbeat of a classic group. */
public final class HeartbeatHandler implements RequestHandler {
  private final GroupCoordination groups;

  public HeartbeatHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .heartbeat(request.context(), request.data(HeartbeatRequestData.class)));
  }
}
