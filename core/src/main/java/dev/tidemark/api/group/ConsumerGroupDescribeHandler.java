package dev.tidemark.api.group;

import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.network.Steps;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;

/** ConsumerGroupDescribe: state, members and assignments of consumer groups (KIP-848). */
public final class ConsumerGroupDescribeHandler implements RequestHandler {
  private final GroupCoordination groups;
  private final MetadataView view;

  public ConsumerGroupDescribeHandler(GroupCoordination groups, MetadataView view) {
    this.groups = groups;
    this.view = view;
  }

  @Override
  public void handle(Request request) {
    if (!ClusterFeatures.hasConsumerGroups(view.image())) {
      request.fail(Errors.UNSUPPORTED_VERSION.exception());
      return;
    }
    ConsumerGroupDescribeRequestData data = request.data(ConsumerGroupDescribeRequestData.class);
    GroupResponder.thenRun(
        request,
        groups.coordinator().consumerGroupDescribe(request.context(), data.groupIds()),
        described -> {
          for (DescribedGroup group : described) {
            if (group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(
                  AuthorizedOperations.group(data.includeAuthorizedOperations()));
            }
          }
          Steps.respond(
              request,
              new ConsumerGroupDescribeResponseData().setGroups(described),
              assignedTopics(described));
        });
  }

  private static int assignedTopics(List<DescribedGroup> described) {
    return described.stream()
        .flatMap(group -> group.members().stream())
        .mapToInt(member ->
            member.assignment().topicPartitions().size()
                + member.targetAssignment().topicPartitions().size())
        .sum();
  }
}
