package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.request.RequestText;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** JoinGroup: a member joins a classic group. The response waits until all members have joined. */
public final class JoinGroupHandler implements RequestHandler {
  private static final int MAX_DYNAMIC_IDS = 1_000;
  private static final int UUID_CHARS = 36;

  private final GroupCoordination groups;

  /**
   * The UUID suffixes of recently issued dynamic member ids. A static member that joins with such
   * an id is rejected here, because the coordinator would throw.
   */
  private final Set<String> dynamicIds = new LinkedHashSet<>();

  public JoinGroupHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    groups.checkStorable(request.sizeInBytes());
    groups.checkCapacityFor(
        request.data(JoinGroupRequestData.class).groupId(), request.client().principalAndHost());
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
        result -> new JoinGroupResponse(recordDynamicId(result), version).data());
  }

  private JoinGroupResponseData recordDynamicId(JoinGroupResponseData result) {
    if (result.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
      dynamicIds.add(uuidSuffix(result.memberId()));
      if (dynamicIds.size() > MAX_DYNAMIC_IDS) {
        dynamicIds.remove(dynamicIds.iterator().next());
      }
    }
    return result;
  }

  private static String uuidSuffix(String memberId) {
    return memberId.substring(Math.max(0, memberId.length() - UUID_CHARS));
  }

  private void checkMemberId(Request request) {
    JoinGroupRequestData data = request.data(JoinGroupRequestData.class);
    String instanceId = data.groupInstanceId();
    if (instanceId != null && dynamicIds.contains(uuidSuffix(data.memberId()))) {
      throw Errors.UNKNOWN_MEMBER_ID.exception();
    }
    // The coordinator builds the member id from this prefix and a UUID.
    String prefix = instanceId == null ? request.header().clientId() : instanceId;
    if (!RequestText.fits(prefix + "-" + new UUID(0, 0))) {
      throw new InvalidRequestException(
          "The member id would exceed %d bytes. Use a shorter client.id or group.instance.id."
              .formatted(Short.MAX_VALUE));
    }
  }
}
