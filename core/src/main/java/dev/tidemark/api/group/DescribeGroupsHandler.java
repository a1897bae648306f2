package dev.tidemark.api.group;

import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeGroups: state and members of classic groups. From version 6 on, a missing group gets
 * GROUP_ID_NOT_FOUND (KIP-1043).
 */
public final class DescribeGroupsHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_NOT_FOUND = 6;

  private final GroupCoordination groups;

  public DescribeGroupsHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    DescribeGroupsRequestData data = request.data(DescribeGroupsRequestData.class);
    short version = request.version();
    GroupResponder.whenDone(
        request,
        groups.coordinator().describeGroups(request.context(), data.groups()),
        described -> {
          for (DescribedGroup group : described) {
            boolean notFound = group.errorCode() == Errors.GROUP_ID_NOT_FOUND.code();
            if (notFound && version < FIRST_VERSION_WITH_NOT_FOUND) {
              group.setErrorCode(Errors.NONE.code());
            }
            if (group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(
                  AuthorizedOperations.group(data.includeAuthorizedOperations()));
            }
          }
          return new DescribeGroupsResponseData().setGroups(described);
        });
  }
}
