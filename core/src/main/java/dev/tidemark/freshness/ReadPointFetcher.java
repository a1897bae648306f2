package dev.tidemark.freshness;

import dev.tidemark.protocol.field.ReadPointField;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Gets read points from one leader broker, with one ListOffsets request in flight for all
 * partitions.
 */
final class ReadPointFetcher {
  private static final long TIMEOUT_MS = 3_000;
  private static final long BACKOFF_MS = 20;

  private final ReadGates gates;
  private final LeaderChannel channel;
  private final boolean round;
  private Map<TopicPartition, FollowerGate> queued = new LinkedHashMap<>();
  private boolean busy;

  ReadPointFetcher(ReadGates gates, LeaderChannel channel, boolean round) {
    this.gates = gates;
    this.channel = channel;
    this.round = round;
  }

  void add(FollowerGate gate) {
    queued.put(new TopicPartition(gate.id().topic(), gate.id().partition()), gate);
    if (!busy) {
      gates.shard.execute(this::send); // after the other partitions of the same Fetch request
      busy = true;
    }
  }

  private void send() {
    queued.values().removeIf(gate -> !gate.isCurrent());
    busy = !queued.isEmpty();
    if (!busy) {
      return;
    }
    Map<TopicPartition, FollowerGate> sent = queued;
    queued = new LinkedHashMap<>();
    Moment requested = gates.now();
    Map<String, ListOffsetsTopic> topics = new LinkedHashMap<>();
    for (FollowerGate gate : sent.values()) {
      gate.points(round).onRequested(requested);
      topics
          .computeIfAbsent(gate.id().topic(), name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(query(gate));
    }
    // Sent with the consumer replica id to get the high watermark. With a broker id, the leader
    // would return its log end offset.
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(List.copyOf(topics.values()));
    channel.listOffsets(request, TIMEOUT_MS, response -> onResponse(sent, requested, response));
  }

  private ListOffsetsPartition query(FollowerGate gate) {
    ListOffsetsPartition query =
        new ListOffsetsPartition()
            .setPartitionIndex(gate.id().partition())
            .setCurrentLeaderEpoch(gate.leaderEpoch)
            .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    new ReadPointField(
            gate.id().topicId(),
            gates.config().nodeId(),
            round,
            gate.takeMissesBound(),
            gate.matchesLeader())
        .addTo(query);
    return query;
  }

  private void onResponse(
      Map<TopicPartition, FollowerGate> sent,
      Moment requested,
      @Nullable ListOffsetsResponseData response) {
    int expected = sent.size();
    if (response != null) {
      for (ListOffsetsTopicResponse topic : response.topics()) {
        for (ListOffsetsPartitionResponse point : topic.partitions()) {
          FollowerGate gate =
              point.errorCode() == Errors.NONE.code()
                  ? sent.remove(new TopicPartition(topic.name(), point.partitionIndex()))
                  : null;
          if (gate != null) {
            gate.onPoint(round, requested, point.offset());
          }
        }
      }
    }
    sent.values().forEach(failed -> failed.points(round).onRequestFailed());
    if (sent.size() == expected) {
      gates.shard.timers().schedule(BACKOFF_MS, this::send);
    } else {
      send();
    }
  }
}
