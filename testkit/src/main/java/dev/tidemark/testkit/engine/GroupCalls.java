package dev.tidemark.testkit.engine;

import dev.tidemark.testkit.GroupState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/** Sends group requests to one broker, for both the classic and the consumer protocol (KIP-848). */
final class GroupCalls {
  private static final int LEAVE_GROUP_EPOCH = -1;

  /**
   * The session timeout of the temporary member. It is the consumer default, so brokers accept it.
   */
  private static final int SESSION_MS = 45_000;

  private final NodeCalls calls;

  GroupCalls(NodeCalls calls) {
    this.calls = calls;
  }

  /** Returns the group, or null if this broker is not its coordinator. */
  @Nullable GroupState describe(String groupId) throws IOException {
    var consumerGroup = describeConsumerGroup(groupId);
    if (consumerGroup.errorCode() == Errors.NONE.code()) {
      return state(consumerGroup);
    }
    var group = describeClassicGroup(groupId);
    return group.errorCode() == Errors.NONE.code() ? state(group) : null;
  }

  private DescribeGroupsResponseData.DescribedGroup describeClassicGroup(String groupId)
      throws IOException {
    var request = new DescribeGroupsRequestData().setGroups(List.of(groupId));
    var response =
        (DescribeGroupsResponseData) calls.send(ApiKeys.DESCRIBE_GROUPS, (short) 5, request);
    return response.groups().get(0);
  }

  private ConsumerGroupDescribeResponseData.DescribedGroup describeConsumerGroup(String groupId)
      throws IOException {
    var request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(groupId));
    var response =
        (ConsumerGroupDescribeResponseData)
            calls.send(ApiKeys.CONSUMER_GROUP_DESCRIBE, (short) 0, request);
    return response.groups().get(0);
  }

  private static GroupState state(ConsumerGroupDescribeResponseData.DescribedGroup group) {
    return new GroupState(
        group.groupId(),
        group.groupState(),
        group.members().stream()
            .map(member ->
                new GroupState.Member(
                    member.memberId(),
                    member.clientId(),
                    member.assignment().topicPartitions().stream()
                        .flatMap(topic ->
                            topic.partitions().stream().map(one -> topic.topicName() + "-" + one))
                        .toList()))
            .toList());
  }

  private static GroupState state(DescribeGroupsResponseData.DescribedGroup group) {
    return new GroupState(
        group.groupId(),
        group.groupState(),
        group.members().stream()
            .map(member ->
                new GroupState.Member(
                    member.memberId(), member.clientId(), assigned(member.memberAssignment())))
            .toList());
  }

  private static List<String> assigned(byte[] assignment) {
    return assignment.length == 0
        ? List.of()
        : ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(assignment)).partitions().stream()
            .map(Object::toString)
            .toList();
  }

  long committedOffset(String groupId, String topic, int partition) throws IOException {
    var requestTopic =
        new OffsetFetchRequestData.OffsetFetchRequestTopic()
            .setName(topic)
            .setPartitionIndexes(List.of(partition));
    var request = new OffsetFetchRequestData().setGroupId(groupId).setTopics(List.of(requestTopic));
    var response = (OffsetFetchResponseData) calls.send(ApiKeys.OFFSET_FETCH, (short) 7, request);
    String failure = "the offsets of group " + groupId + " cannot be read";
    NodeCalls.require(failure, response.errorCode(), null);
    var found = response.topics().get(0).partitions().get(0);
    NodeCalls.require(failure, found.errorCode(), null);
    return found.committedOffset();
  }

  /** Adds a member and removes it before it gets an assignment. */
  void rebalance(String groupId) throws IOException {
    boolean isConsumerGroup = describeConsumerGroup(groupId).errorCode() == Errors.NONE.code();
    remove(groupId, isConsumerGroup ? joinConsumerGroup(groupId) : joinClassicGroup(groupId));
  }

  private String joinConsumerGroup(String groupId) throws IOException {
    var request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(groupId)
            .setRebalanceTimeoutMs(SESSION_MS)
            .setSubscribedTopicNames(List.of())
            .setTopicPartitions(List.of());
    var response =
        (ConsumerGroupHeartbeatResponseData)
            calls.send(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 0, request);
    NodeCalls.require(
        "group " + groupId + " cannot be rebalanced",
        response.errorCode(),
        response.errorMessage());
    return response.memberId();
  }

  /**
   * Sends only the first JoinGroup, which returns a member id without waiting for other members
   * (KIP-394).
   */
  private String joinClassicGroup(String groupId) throws IOException {
    var group = describeClassicGroup(groupId);
    var request =
        new JoinGroupRequestData()
            .setGroupId(groupId)
            .setSessionTimeoutMs(SESSION_MS)
            .setRebalanceTimeoutMs(SESSION_MS)
            .setProtocolType(group.protocolType());
    request
        .protocols()
        .add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName(group.protocolData()));
    var response = (JoinGroupResponseData) calls.send(ApiKeys.JOIN_GROUP, (short) 9, request);
    if (response.errorCode() != Errors.MEMBER_ID_REQUIRED.code()) {
      NodeCalls.require("group " + groupId + " cannot be rebalanced", response.errorCode(), null);
    }
    return response.memberId();
  }

  /** Removes a member from the group. */
  void remove(String groupId, String memberId) throws IOException {
    String failure = memberId + " cannot be removed from group " + groupId;
    if (describeConsumerGroup(groupId).errorCode() == Errors.NONE.code()) {
      var request =
          new ConsumerGroupHeartbeatRequestData()
              .setGroupId(groupId)
              .setMemberId(memberId)
              .setMemberEpoch(LEAVE_GROUP_EPOCH);
      var response =
          (ConsumerGroupHeartbeatResponseData)
              calls.send(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 0, request);
      NodeCalls.require(failure, response.errorCode(), response.errorMessage());
      return;
    }
    var request =
        new LeaveGroupRequestData()
            .setGroupId(groupId)
            .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId(memberId)));
    var response = (LeaveGroupResponseData) calls.send(ApiKeys.LEAVE_GROUP, (short) 5, request);
    NodeCalls.require(failure, response.errorCode(), null);
    for (var member : response.members()) {
      NodeCalls.require(failure, member.errorCode(), null);
    }
  }

  int shareCoordinator(String groupId, Uuid topicId, int partition) throws IOException {
    var request =
        new FindCoordinatorRequestData()
            .setKeyType(CoordinatorType.SHARE.id())
            .setCoordinatorKeys(List.of(groupId + ":" + topicId + ":" + partition));
    return ((FindCoordinatorResponseData) calls.send(ApiKeys.FIND_COORDINATOR, (short) 6, request))
        .coordinators()
        .get(0)
        .nodeId();
  }

  /** Returns -1 if the lag is not known. */
  long shareLag(String groupId, String topic, int partition) throws IOException {
    var wanted =
        new DescribeShareGroupOffsetsRequestTopic()
            .setTopicName(topic)
            .setPartitions(List.of(partition));
    var request =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(groupId)
                        .setTopics(List.of(wanted))));
    var response =
        (DescribeShareGroupOffsetsResponseData)
            calls.send(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, (short) 1, request);
    return response.groups().get(0).topics().stream()
        .flatMap(one -> one.partitions().stream())
        .mapToLong(one -> one.lag())
        .findFirst()
        .orElse(-1);
  }
}
