package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;

/** LeaveGroup: one or more members leave a classic group (KIP-345). */
public final class LeaveGroupHandler implements RequestHandler {
  private final GroupCoordination groups;

  public LeaveGroupHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    short version = request.version();
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .leaveGroup(request.context(), ((LeaveGroupRequest) request.body()).normalizedData()),
        result -> new LeaveGroupResponse(result, version).data());
  }
}
