package dev.tidemark.server.dashboard;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Sends ListOffsets requests to the partitions' leaders. */
record LogOffsets(ClusterLayout layout, BrokerCalls calls) {
  private static final int VERSION = 7;

  private record Found(TopicPartition partition, short errorCode, long offset) {}

  /** Omits the partitions whose leader gives no offset. */
  Map<TopicPartition, Long> at(Set<TopicPartition> partitions, long timestamp) {
    List<Found> found =
        calls.askOwners(partitions, layout::leader, led -> peer -> list(peer, led, timestamp));
    return found.stream()
        .filter(one -> one.errorCode() == Errors.NONE.code())
        .collect(Collectors.toMap(Found::partition, Found::offset));
  }

  /** Returns -1 if every record is older than the timestamp. */
  static long at(Peer leader, TopicPartition partition, long timestamp) throws IOException {
    Found found = list(leader, List.of(partition), timestamp).get(0);
    BrokerCalls.check(found.errorCode());
    return found.offset();
  }

  private static List<Found> list(Peer leader, List<TopicPartition> partitions, long timestamp)
      throws IOException {
    Map<String, ListOffsetsTopic> topics = new HashMap<>();
    for (TopicPartition one : partitions) {
      topics
          .computeIfAbsent(one.topic(), name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(
              new ListOffsetsPartition()
                  .setPartitionIndex(one.partition())
                  .setTimestamp(timestamp));
    }
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(List.copyOf(topics.values()));
    List<Found> found = new ArrayList<>();
    for (var topic : ((ListOffsetsResponseData) leader.call(request, VERSION)).topics()) {
      for (var one : topic.partitions()) {
        found.add(
            new Found(
                new TopicPartition(topic.name(), one.partitionIndex()),
                one.errorCode(),
                one.offset()));
      }
    }
    return found;
  }
}
