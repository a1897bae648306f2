package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/**
 * SyncGroup: the leader of a classic group sends the assignment, and each member receives its part.
 */
public final class SyncGroupHandler implements RequestHandler {
  private final GroupCoordination groups;

  public SyncGroupHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    groups.checkStorable(request.sizeInBytes());
    SyncGroupRequest body = (SyncGroupRequest) request.body();
    if (!body.areMandatoryProtocolTypeAndNamePresent()) {
      request.fail(Errors.INCONSISTENT_GROUP_PROTOCOL.exception());
      return;
    }
    GroupResponder.whenDone(
        request,
        groups.coordinator().syncGroup(request.context(), body.data(), BufferSupplier.NO_CACHING));
  }
}
