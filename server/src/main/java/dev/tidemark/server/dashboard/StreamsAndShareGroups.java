package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.dashboard.GroupDescription.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Describes Streams groups and share groups in the terms of consumer groups. */
final class StreamsAndShareGroups {
  private static final String HIDDEN = "Hidden by ACLs";

  private StreamsAndShareGroups() {}

  /** Leaves out the ids that are of neither kind. */
  static List<GroupDescription> fetch(
      Peer coordinator, List<String> ids, Map<String, Map<TopicPartition, Long>> offsets)
      throws IOException {
    List<GroupDescription> groups = new ArrayList<>();
    List<String> others = new ArrayList<>();
    if (ids.isEmpty()) {
      return groups;
    }
    for (var group :
        ((StreamsGroupDescribeResponseData)
                coordinator.call(new StreamsGroupDescribeRequestData().setGroupIds(ids), 0))
            .groups()) {
      if (exists(group.errorCode())) {
        List<Member> members =
            group.members().stream()
                .map(one ->
                    new Member(
                        one.memberId(), one.clientId(), one.clientHost(), inputsOf(group, one)))
                .toList();
        groups.add(
            new GroupDescription(
                group.groupId(),
                group.errorCode() == 0 ? group.groupState() : HIDDEN,
                "streams",
                members,
                offsets.getOrDefault(group.groupId(), Map.of())));
      } else {
        others.add(group.groupId());
      }
    }
    if (!others.isEmpty()) {
      for (var group :
          ((ShareGroupDescribeResponseData)
                  coordinator.call(new ShareGroupDescribeRequestData().setGroupIds(others), 1))
              .groups()) {
        if (exists(group.errorCode())) {
          groups.add(withOffsets(coordinator, group));
        }
      }
    }
    return groups;
  }

  private static boolean exists(short errorCode) throws IOException {
    Errors error = Errors.forCode(errorCode);
    if (error == Errors.GROUP_ID_NOT_FOUND || error == Errors.UNSUPPORTED_VERSION) {
      return false;
    }
    if (error != Errors.TOPIC_AUTHORIZATION_FAILED) {
      BrokerCalls.check(errorCode);
    }
    return true;
  }

  /** The partitions that a member's active tasks read. */
  private static List<TopicPartition> inputsOf(
      StreamsGroupDescribeResponseData.DescribedGroup group,
      StreamsGroupDescribeResponseData.Member member) {
    List<TopicPartition> inputs = new ArrayList<>();
    if (group.topology() == null || group.topology().subtopologies() == null) {
      return inputs;
    }
    for (var tasks : member.assignment().activeTasks()) {
      group.topology().subtopologies().stream()
          .filter(one -> one.subtopologyId().equals(tasks.subtopologyId()))
          .flatMap(one ->
              Stream.concat(
                  one.sourceTopics().stream(),
                  one.repartitionSourceTopics().stream().map(topic -> topic.name())))
          .forEach(topic ->
              tasks.partitions().forEach(index -> inputs.add(new TopicPartition(topic, index))));
    }
    return inputs;
  }

  private static GroupDescription withOffsets(
      Peer coordinator, ShareGroupDescribeResponseData.DescribedGroup group) throws IOException {
    var request =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group.groupId())
                        .setTopics(null)));
    var described =
        ((DescribeShareGroupOffsetsResponseData) coordinator.call(request, 1)).groups().get(0);
    BrokerCalls.check(described.errorCode());
    Map<TopicPartition, Long> starts = new HashMap<>();
    Map<TopicPartition, Long> lags = new HashMap<>();
    for (var topic : described.topics()) {
      for (var one : topic.partitions()) {
        if (one.lag() >= 0) {
          starts.put(
              new TopicPartition(topic.topicName(), one.partitionIndex()), one.startOffset());
          lags.put(new TopicPartition(topic.topicName(), one.partitionIndex()), one.lag());
        }
      }
    }
    List<Member> members =
        group.members().stream()
            .map(one ->
                new Member(
                    one.memberId(),
                    one.clientId(),
                    one.clientHost(),
                    one.assignment().topicPartitions().stream()
                        .flatMap(topic ->
                            topic.partitions().stream()
                                .map(index -> new TopicPartition(topic.topicName(), index)))
                        .toList()))
            .toList();
    return new GroupDescription(
        group.groupId(),
        group.errorCode() == 0 ? group.groupState() : HIDDEN,
        "share",
        members,
        starts,
        lags);
  }
}
