package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.SchemaException;

/** A group of any protocol, as its coordinator describes it. */
record GroupDescription(
    String id,
    String state,
    String protocol,
    List<Member> members,
    Map<TopicPartition, Long> committed,
    Map<TopicPartition, Long> shareLags) {
  private static final int OFFSET_FETCH_VERSION = 8;
  private static final int CLASSIC_DESCRIBE_VERSION = 5;
  private static final int CONSUMER_DESCRIBE_VERSION = 0;
  private static final int GROUPS_PER_REQUEST = 100;

  record Member(String id, String clientId, String host, List<TopicPartition> assignment) {}

  /**
   * Only a share group has lags of its own, since it may have finished records behind its start
   * offset.
   */
  GroupDescription(
      String id,
      String state,
      String protocol,
      List<Member> members,
      Map<TopicPartition, Long> committed) {
    this(id, state, protocol, members, committed, Map.of());
  }

  /** The topics in which the group has a committed offset or an assigned partition. */
  Stream<String> topics() {
    return Stream.concat(
            committed.keySet().stream(), members.stream().flatMap(one -> one.assignment().stream()))
        .map(TopicPartition::topic)
        .distinct()
        .sorted();
  }

  /** Omits groups that do not exist. */
  static List<GroupDescription> fetch(Peer coordinator, List<String> ids) throws IOException {
    List<GroupDescription> groups = new ArrayList<>();
    for (List<String> some : Page.split(ids, GROUPS_PER_REQUEST)) {
      Map<String, Map<TopicPartition, Long>> offsets = offsets(coordinator, some);
      List<String> notClassic = new ArrayList<>();
      var classic =
          (DescribeGroupsResponseData)
              coordinator.call(
                  new DescribeGroupsRequestData().setGroups(some), CLASSIC_DESCRIBE_VERSION);
      for (var group : classic.groups()) {
        BrokerCalls.check(group.errorCode());
        if (group.groupState().equals("Dead")) {
          notClassic.add(group.groupId());
        } else {
          groups.add(of(group, offsets.getOrDefault(group.groupId(), Map.of())));
        }
      }
      if (!notClassic.isEmpty()) {
        groups.addAll(consumerGroups(coordinator, notClassic, offsets));
        groups.forEach(found -> notClassic.remove(found.id()));
        groups.addAll(StreamsAndShareGroups.fetch(coordinator, notClassic, offsets));
      }
    }
    return groups;
  }

  private static List<GroupDescription> consumerGroups(
      Peer coordinator, List<String> ids, Map<String, Map<TopicPartition, Long>> offsets)
      throws IOException {
    var response =
        (ConsumerGroupDescribeResponseData)
            coordinator.call(
                new ConsumerGroupDescribeRequestData().setGroupIds(ids), CONSUMER_DESCRIBE_VERSION);
    List<GroupDescription> groups = new ArrayList<>();
    for (var group : response.groups()) {
      Errors error = Errors.forCode(group.errorCode());
      Map<TopicPartition, Long> committed = offsets.getOrDefault(group.groupId(), Map.of());
      if (error == Errors.TOPIC_AUTHORIZATION_FAILED) {
        // Kafka hides the whole description if a member reads a topic that the user may not see.
        groups.add(
            new GroupDescription(
                group.groupId(), "Hidden by ACLs", "consumer", List.of(), committed));
      } else if (error != Errors.GROUP_ID_NOT_FOUND && error != Errors.UNSUPPORTED_VERSION) {
        BrokerCalls.check(group.errorCode());
        groups.add(
            new GroupDescription(
                group.groupId(),
                group.groupState(),
                "consumer",
                group.members().stream().map(GroupDescription::member).toList(),
                committed));
      }
    }
    return groups;
  }

  private static Member member(ConsumerGroupDescribeResponseData.Member member) {
    List<TopicPartition> assignment = new ArrayList<>();
    for (var topic : member.assignment().topicPartitions()) {
      topic
          .partitions()
          .forEach(index -> assignment.add(new TopicPartition(topic.topicName(), index)));
    }
    return new Member(member.memberId(), member.clientId(), member.clientHost(), assignment);
  }

  private static GroupDescription of(
      DescribeGroupsResponseData.DescribedGroup group, Map<TopicPartition, Long> committed) {
    boolean consumes = group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE);
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(
                    one.memberId(),
                    one.clientId(),
                    one.clientHost(),
                    consumes ? assignment(one.memberAssignment()) : List.of()))
            .toList();
    return new GroupDescription(group.groupId(), group.groupState(), "classic", members, committed);
  }

  private static List<TopicPartition> assignment(byte[] bytes) {
    try {
      return ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(bytes)).partitions();
    } catch (SchemaException e) {
      return List.of(); // empty during a rebalance, and otherwise whatever a client has sent
    }
  }

  private static Map<String, Map<TopicPartition, Long>> offsets(Peer coordinator, List<String> ids)
      throws IOException {
    var request =
        new OffsetFetchRequestData()
            .setGroups(
                ids.stream()
                    .map(id -> new OffsetFetchRequestGroup().setGroupId(id).setTopics(null))
                    .toList());
    Map<String, Map<TopicPartition, Long>> all = new HashMap<>();
    for (var group :
        ((OffsetFetchResponseData) coordinator.call(request, OFFSET_FETCH_VERSION)).groups()) {
      if (group.errorCode() != Errors.GROUP_ID_NOT_FOUND.code()) {
        BrokerCalls.check(group.errorCode());
      }
      Map<TopicPartition, Long> offsets = new HashMap<>();
      for (var topic : group.topics()) {
        topic.partitions().stream()
            .filter(one -> one.committedOffset() >= 0)
            .forEach(one ->
                offsets.put(
                    new TopicPartition(topic.name(), one.partitionIndex()), one.committedOffset()));
      }
      all.put(group.groupId(), offsets);
    }
    return all;
  }
}
