package dev.tidemark.api.access;

import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.network.Request;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;

/** The rules of the APIs of share groups. */
final class ShareRules {
  private ShareRules() {}

  static boolean heartbeat(Request request, Permissions caller) {
    ShareGroupHeartbeatRequestData data = request.data(ShareGroupHeartbeatRequestData.class);
    return GroupRules.subscriber(request, caller, data.groupId(), data.subscribedTopicNames());
  }

  static boolean session(Request request, Permissions caller) {
    String group =
        request.body().data() instanceof ShareFetchRequestData fetch
            ? fetch.groupId()
            : request.data(ShareAcknowledgeRequestData.class).groupId();
    return Filter.require(
        request, group == null ? Errors.INVALID_REQUEST : caller.check(READ, GROUP, group));
  }

  static boolean describe(Request request, Permissions caller) {
    List<String> groups = request.data(ShareGroupDescribeRequestData.class).groupIds();
    return new Filter<>(request, ShareGroupDescribeResponseData.class)
        .precheck(
            caller,
            response -> response.groups().stream().flatMap(group -> topicsOf(group)).distinct(),
            topic -> caller.has(DESCRIBE, TOPIC, topic))
        .amend(response ->
            response.setGroups(Filter.map(response.groups(), one -> visible(one, caller))))
        .remove(
            groups,
            group -> caller.check(DESCRIBE, GROUP, group),
            (response, group, error) -> response.groups().add(failed(group, error)))
        .admitIfAny(groups);
  }

  private static Stream<String> topicsOf(DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> member.assignment().topicPartitions().stream())
        .map(topic -> topic.topicName());
  }

  private static DescribedGroup visible(DescribedGroup group, Permissions caller) {
    return topicsOf(group).distinct().allMatch(topic -> caller.allows(DESCRIBE, TOPIC, topic))
        ? group.setAuthorizedOperations(
            AuthorizedOperations.granted(
                group.authorizedOperations(), caller, GROUP, group.groupId()))
        : failed(group.groupId(), Errors.TOPIC_AUTHORIZATION_FAILED)
            .setErrorMessage("The group uses topics that the client may not describe.");
  }

  private static DescribedGroup failed(String group, Errors error) {
    return new DescribedGroup().setGroupId(group).setErrorCode(error.code());
  }

  static boolean describeOffsets(Request request, Permissions caller) {
    var groups = request.data(DescribeShareGroupOffsetsRequestData.class).groups();
    Filter<DescribeShareGroupOffsetsResponseData> filter =
        new Filter<>(request, DescribeShareGroupOffsetsResponseData.class)
            .amend(response ->
                response
                    .groups()
                    .forEach(group ->
                        group.setTopics(
                            Filter.only(
                                group.topics(),
                                topic -> caller.has(DESCRIBE, TOPIC, topic.topicName())))))
            .remove(
                groups,
                group -> caller.check(DESCRIBE, GROUP, group.groupId()),
                (response, group, error) ->
                    response.setGroups(
                        Filter.plus(
                            response.groups(),
                            new DescribeShareGroupOffsetsResponseGroup()
                                .setGroupId(group.groupId())
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message()))));
    for (int i = 0; i < groups.size(); i++) {
      int index = i; // the response has the request's order
      if (groups.get(i).topics() != null) {
        filter.remove(
            groups.get(i).topics(),
            topic -> caller.check(DESCRIBE, TOPIC, topic.topicName()),
            (response, topic, error) -> {
              var group = response.groups().get(index);
              if (group.errorCode() == Errors.NONE.code()) {
                group.topics().add(denied(topic, error));
              }
            });
      }
    }
    return filter.admitIfAny(groups);
  }

  private static DescribeShareGroupOffsetsResponseTopic denied(
      DescribeShareGroupOffsetsRequestTopic topic, Errors error) {
    return new DescribeShareGroupOffsetsResponseTopic()
        .setTopicName(topic.topicName())
        .setPartitions(
            Filter.map(
                topic.partitions(),
                index ->
                    new DescribeShareGroupOffsetsResponsePartition()
                        .setPartitionIndex(index)
                        .setStartOffset(-1)
                        .setErrorCode(error.code())
                        .setErrorMessage(error.message())));
  }

  static boolean alterOffsets(Request request, Permissions caller) {
    AlterShareGroupOffsetsRequestData data = request.data(AlterShareGroupOffsetsRequestData.class);
    return Filter.require(request, caller.check(READ, GROUP, data.groupId()))
        && new Filter<>(request, AlterShareGroupOffsetsResponseData.class)
            .remove(
                data.topics(),
                topic -> caller.check(READ, TOPIC, topic.topicName()),
                (response, topic, error) -> {
                  if (response.errorCode() == Errors.NONE.code()) {
                    response
                        .responses()
                        .add(
                            new AlterShareGroupOffsetsResponseTopic()
                                .setTopicName(topic.topicName())
                                .setTopicId(idOf(topic.topicName(), caller))
                                .setPartitions(
                                    Filter.map(
                                        topic.partitions(),
                                        one ->
                                            new AlterShareGroupOffsetsResponsePartition()
                                                .setPartitionIndex(one.partitionIndex())
                                                .setErrorCode(error.code())
                                                .setErrorMessage(error.message()))));
                  }
                })
            .admit();
  }

  /**
   * Kafka's response has the id of a denied topic, which only a user who may describe it gets here.
   */
  private static Uuid idOf(String topic, Permissions caller) {
    TopicImage known = caller.topics().getTopic(topic);
    return known != null && caller.has(DESCRIBE, TOPIC, topic) ? known.id() : Uuid.ZERO_UUID;
  }

  static boolean deleteOffsets(Request request, Permissions caller) {
    DeleteShareGroupOffsetsRequestData data =
        request.data(DeleteShareGroupOffsetsRequestData.class);
    return Filter.require(request, caller.check(DELETE, GROUP, data.groupId()))
        && new Filter<>(request, DeleteShareGroupOffsetsResponseData.class)
            .remove(
                data.topics(),
                topic -> caller.check(READ, TOPIC, topic.topicName()),
                (response, topic, error) -> {
                  if (response.errorCode() == Errors.NONE.code()) {
                    response.setResponses(
                        Filter.plus(
                            response.responses(),
                            new DeleteShareGroupOffsetsResponseTopic()
                                .setTopicName(topic.topicName())
                                .setErrorCode(error.code())
                                .setErrorMessage(error.message())));
                  }
                })
            .admit();
  }
}
