package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.List;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;

/** DeleteGroups: deletes empty groups and their offsets. */
public final class DeleteGroupsHandler implements RequestHandler {
  private final GroupCoordination groups;

  public DeleteGroupsHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    List<String> ids = request.data(DeleteGroupsRequestData.class).groupsNames();
    GroupResponder.whenDone(
        request,
        groups.deleteGroups(ids),
        results -> new DeleteGroupsResponseData().setResults(results));
  }
}
