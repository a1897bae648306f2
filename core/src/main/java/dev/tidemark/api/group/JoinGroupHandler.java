package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.RequestText;
import java.util.UUID;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** JoinGroup: a member of a classic group asks in; answered when the group is complete. */
public final class JoinGroupHandler implements RequestHandler {
  private final GroupCoordination groups;

  public JoinGroupHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    groups.checkStorable(request.sizeInBytes());
    groups.checkRoomFor(request.data(JoinGroupRequestData.class).groupId());
    checkMemberId(request);
    short version = request.version();
    GroupResponder.whenDone(
        request,
        groups
            .coordinator()
            .joinGroup(
                request.context(),
                request.data(JoinGroupRequestData.class),
                BufferSupplier.NO_CACHING),
        result -> new JoinGroupResponse(result, version).data());
  }

  /** The coordinator makes a member's id from one of these and a UUID. */
  private static void checkMemberId(Request request) {
    String instanceId = request.data(JoinGroupRequestData.class).groupInstanceId();
    String prefix = instanceId == null ? request.header().clientId() : instanceId;
    if (!RequestText.fits(prefix + "-" + new UUID(0, 0))) {
      throw new InvalidRequestException(
          "The member id would exceed %d bytes. Use a shorter client.id or group.instance.id."
              .formatted(Short.MAX_VALUE));
    }
  }
}
