package dev.tidemark.api.group;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;

/**
 * A KIP-848 group member that subscribes to "orders". It accepts each assignment and acknowledges
 * it in its next heartbeat.
 */
final class ConsumerMember {
  private static final int LEAVE_EPOCH = -1;
  private static int count;

  private final GroupClient groups;
  private final String group;
  private final String id = new Uuid(7, ++count).toString();
  private int epoch;
  private final TreeSet<Integer> partitions = new TreeSet<>();

  ConsumerMember(GroupClient groups, String group) {
    this.groups = groups;
    this.group = group;
  }

  String id() {
    return id;
  }

  int epoch() {
    return epoch;
  }

  /** Overrides the member epoch, to act as a member with a stale one. */
  void epoch(int other) {
    epoch = other;
  }

  List<Integer> partitions() {
    return List.copyOf(partitions);
  }

  /**
   * Sends a heartbeat and adopts the epoch and assignment of the response. The first heartbeat
   * joins.
   */
  Errors heartbeat() {
    ConsumerGroupHeartbeatResponseData answer = sendHeartbeat(epoch);
    Errors error = Errors.forCode(answer.errorCode());
    if (error == Errors.NONE) {
      epoch = answer.memberEpoch();
      if (answer.assignment() != null) {
        partitions.clear();
        answer.assignment().topicPartitions().forEach(one -> partitions.addAll(one.partitions()));
      }
    }
    return error;
  }

  Errors leave() {
    return Errors.forCode(sendHeartbeat(LEAVE_EPOCH).errorCode());
  }

  private ConsumerGroupHeartbeatResponseData sendHeartbeat(int withEpoch) {
    if (withEpoch == 0) {
      partitions.clear();
    }
    ConsumerGroupHeartbeatRequestData data =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setMemberEpoch(withEpoch)
            .setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(withEpoch == 0 ? List.of("orders") : null)
            .setTopicPartitions(owned());
    return groups
        .node()
        .call(
            new ConsumerGroupHeartbeatRequest.Builder(data).build(),
            ConsumerGroupHeartbeatResponse.class)
        .data();
  }

  private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> owned() {
    if (partitions.isEmpty()) {
      return List.of();
    }
    return List.of(
        new ConsumerGroupHeartbeatRequestData.TopicPartitions()
            .setTopicId(groups.ordersId())
            .setPartitions(new ArrayList<>(partitions)));
  }
}
