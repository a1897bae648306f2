package dev.tidemark.api.group;

import dev.tidemark.group.GroupCoordination;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** DeleteGroups: forgets empty groups and their offsets. */
public final class DeleteGroupsHandler implements RequestHandler {
  private final GroupCoordination groups;

  public DeleteGroupsHandler(GroupCoordination groups) {
    this.groups = groups;
  }

  @Override
  public void handle(Request request) {
    List<String> own = new ArrayList<>();
    List<DeletableGroupResult> foreign = new ArrayList<>();
    for (String id : request.data(DeleteGroupsRequestData.class).groupsNames()) {
      if (groups.coordinates(id)) {
        own.add(id);
      } else {
        // Kafka's coordinator would log an error for each, though the client only has to retry.
        foreign.add(
            new DeletableGroupResult().setGroupId(id).setErrorCode(Errors.NOT_COORDINATOR.code()));
      }
    }
    GroupResponder.whenDone(
        request,
        groups.coordinator().deleteGroups(request.context(), own, BufferSupplier.NO_CACHING),
        results -> {
          foreign.forEach(results::add);
          return new DeleteGroupsResponseData().setResults(results);
        });
  }
}
