package dev.tidemark.fuzz.generated;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.TopicImage;

/** Sends the requests of one group's members. */
record GroupClient(Administrator client, String groupId) {
  /** The names that {@link Administrator#createNumbered} gives. */
  static List<String> numbered(int first, int count) {
    return IntStream.range(first, first + count).mapToObj(i -> "t" + i).toList();
  }

  ConsumerGroupHeartbeatResponseData join(String member, List<String> topics) {
    return send(joining(member).setSubscribedTopicNames(topics));
  }

  ConsumerGroupHeartbeatResponseData join(String member, String regex) {
    return send(joining(member).setSubscribedTopicRegex(regex));
  }

  ConsumerGroupHeartbeatResponseData heartbeat(String member, int epoch) {
    return send(request(member).setMemberEpoch(epoch));
  }

  ConsumerGroupHeartbeatResponseData leave(String member) {
    return heartbeat(member, -1);
  }

  ConsumerGroupHeartbeatRequestData joining(String member) {
    return request(member).setRebalanceTimeoutMs(60_000).setTopicPartitions(List.of());
  }

  private ConsumerGroupHeartbeatRequestData request(String member) {
    return new ConsumerGroupHeartbeatRequestData().setGroupId(groupId).setMemberId(member);
  }

  ConsumerGroupHeartbeatResponseData send(ConsumerGroupHeartbeatRequestData request) {
    return (ConsumerGroupHeartbeatResponseData) client.call(request).data();
  }

  /** Joins as a static member with the classic protocol. */
  JoinGroupResponseData joinClassic(String instanceId, List<String> topics) {
    ByteBuffer subscription =
        ConsumerProtocol.serializeSubscription(new ConsumerPartitionAssignor.Subscription(topics));
    JoinGroupRequestData request =
        new JoinGroupRequestData()
            .setGroupId(groupId)
            .setGroupInstanceId(instanceId)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE)
            .setSessionTimeoutMs(45_000)
            .setRebalanceTimeoutMs(60_000);
    request
        .protocols()
        .mustAdd(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(Utils.toArray(subscription)));
    return (JoinGroupResponseData) client.call(request).data();
  }

  /** Assigns the first partition of each topic to the group's only member. */
  void syncClassic(JoinGroupResponseData joined, List<String> topics) {
    ByteBuffer assignment =
        ConsumerProtocol.serializeAssignment(
            new ConsumerPartitionAssignor.Assignment(
                topics.stream().map(topic -> new TopicPartition(topic, 0)).toList()));
    client.succeed(
        new SyncGroupRequestData()
            .setGroupId(groupId)
            .setMemberId(joined.memberId())
            .setGenerationId(joined.generationId())
            .setProtocolType(joined.protocolType())
            .setProtocolName(joined.protocolName())
            .setAssignments(
                List.of(
                    new SyncGroupRequestData.SyncGroupRequestAssignment()
                        .setMemberId(joined.memberId())
                        .setAssignment(Utils.toArray(assignment)))));
  }

  /** Commits an offset for each partition. */
  void commit(TopicImage topic) {
    var partitions =
        topic.partitions().keySet().stream()
            .map(id ->
                new OffsetCommitRequestData.OffsetCommitRequestPartition().setPartitionIndex(id))
            .toList();
    var offsets =
        new OffsetCommitRequestData.OffsetCommitRequestTopic()
            .setTopicId(topic.id())
            .setPartitions(partitions);
    client.succeed(new OffsetCommitRequestData().setGroupId(groupId).setTopics(List.of(offsets)));
  }
}
