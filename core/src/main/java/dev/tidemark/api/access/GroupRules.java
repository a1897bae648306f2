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
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.jspecify.annotations.Nullable;

/** The rules of the group membership and group administration APIs. */
final class GroupRules {
  private GroupRules() {}

  static boolean member(Request request, Permissions caller) {
    String group =
        switch (request.api()) {
          case JOIN_GROUP -> request.data(JoinGroupRequestData.class).groupId();
          case SYNC_GROUP -> request.data(SyncGroupRequestData.class).groupId();
          case HEARTBEAT -> request.data(HeartbeatRequestData.class).groupId();
          case LEAVE_GROUP -> request.data(LeaveGroupRequestData.class).groupId();
          case STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
              request.data(StreamsGroupTopologyDescriptionUpdateRequestData.class).groupId();
          default -> throw new IllegalArgumentException(request.api() + " has another rule");
        };
    return Filter.require(request, caller.check(READ, GROUP, group));
  }

  /**
   * Checks the group and the topics subscribed by name. The coordinator checks the topics that a
   * regular expression matches.
   */
  static boolean consumerGroupHeartbeat(Request request, Permissions caller) {
    ConsumerGroupHeartbeatRequestData data = request.data(ConsumerGroupHeartbeatRequestData.class);
    return subscriber(request, caller, data.groupId(), data.subscribedTopicNames());
  }

  /** A member needs Read on its group, and Describe on the topics that it names, if any. */
  static boolean subscriber(
      Request request, Permissions caller, String group, @Nullable List<String> topics) {
    if (!Filter.require(request, caller.check(READ, GROUP, group))) {
      return false;
    }
    return topics == null
        || topics.stream().allMatch(topic -> caller.allows(DESCRIBE, TOPIC, topic))
        || Filter.require(request, Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  static boolean list(Request request, Permissions caller) {
    return caller.hasOnCluster(DESCRIBE)
        || new Filter<>(request, ListGroupsResponseData.class)
            .precheck(
                caller,
                response -> response.groups().stream(),
                group -> caller.has(DESCRIBE, GROUP, group.groupId()))
            .amend(response ->
                response.setGroups(
                    Filter.only(
                        response.groups(), group -> caller.has(DESCRIBE, GROUP, group.groupId()))))
            .admit();
  }

  static boolean describe(Request request, Permissions caller) {
    List<String> groups = request.data(DescribeGroupsRequestData.class).groups();
    return new Filter<>(request, DescribeGroupsResponseData.class)
        .amend(response -> {
          for (var group : response.groups()) {
            group.setAuthorizedOperations(
                AuthorizedOperations.granted(
                    group.authorizedOperations(), caller, GROUP, group.groupId()));
          }
        })
        .remove(
            groups,
            group -> caller.check(DESCRIBE, GROUP, group),
            (response, group, error) ->
                response.setGroups(
                    Filter.plus(
                        response.groups(), DescribeGroupsResponse.groupError(group, error))))
        .admitIfAny(groups);
  }

  static boolean describeConsumerGroups(Request request, Permissions caller) {
    List<String> groups = request.data(ConsumerGroupDescribeRequestData.class).groupIds();
    return new Filter<>(request, ConsumerGroupDescribeResponseData.class)
        .precheck(
            caller,
            response -> response.groups().stream().flatMap(GroupRules::assignedTopics).distinct(),
            topic -> caller.has(DESCRIBE, TOPIC, topic))
        .amend(response ->
            response.setGroups(Filter.map(response.groups(), one -> visible(one, caller))))
        .remove(
            groups,
            group -> caller.check(DESCRIBE, GROUP, group),
            (response, group, error) ->
                response
                    .groups()
                    .add(new DescribedGroup().setGroupId(group).setErrorCode(error.code())))
        .admitIfAny(groups);
  }

  private static Stream<String> assignedTopics(DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
        .flatMap(assignment -> assignment.topicPartitions().stream())
        .map(topic -> topic.topicName());
  }

  private static DescribedGroup visible(DescribedGroup group, Permissions caller) {
    boolean mayDescribeTopics =
        assignedTopics(group).distinct().allMatch(topic -> caller.allows(DESCRIBE, TOPIC, topic));
    if (!mayDescribeTopics) {
      return new DescribedGroup()
          .setGroupId(group.groupId())
          .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
          .setErrorMessage("The group is assigned topics that the client may not describe.");
    }
    return group.setAuthorizedOperations(
        AuthorizedOperations.granted(group.authorizedOperations(), caller, GROUP, group.groupId()));
  }

  static boolean delete(Request request, Permissions caller) {
    List<String> groups = request.data(DeleteGroupsRequestData.class).groupsNames();
    return new Filter<>(request, DeleteGroupsResponseData.class)
        .remove(
            groups,
            group -> caller.check(DELETE, GROUP, group),
            (response, group, error) ->
                response
                    .results()
                    .add(new DeletableGroupResult().setGroupId(group).setErrorCode(error.code())))
        .admitIfAny(groups);
  }
}
