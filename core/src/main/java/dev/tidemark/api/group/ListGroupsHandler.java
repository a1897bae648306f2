package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.Steps;
import org.apache.kafka.common.message.ListGroupsRequestData;

/** ListGroups: the groups of this broker, by state and type (KIP-518, KIP-848). */
public final class ListGroupsHandler implements RequestHandler {
  private final GroupCoordination groups;

  public ListGroupsHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    GroupResponder.thenRun(
        request,
        groups
            .coordinator()
            .listGroups(request.context(), request.data(ListGroupsRequestData.class)),
        response -> Steps.respond(request, response, response.groups().size()));
  }
}
