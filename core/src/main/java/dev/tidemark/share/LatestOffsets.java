package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.partition.request.OffsetQuery;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.peer.BrokerRequests;
import dev.tidemark.peer.InterBroker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.util.PartitionMetadataClient.OffsetResponse;
import org.jspecify.annotations.Nullable;

/**
 * Asks leaders for their high watermarks, from which a share group's lag follows. Owned by shard 0.
 */
final class LatestOffsets {
  private static final short VERSION = 7;

  private final InterBroker peers;
  private final PartitionRouter router;
  private final BrokerRequests requests;

  LatestOffsets(InterBroker peers, PartitionRouter router) {
    this.peers = peers;
    this.router = router;
    this.requests = new BrokerRequests(peers, "shares", VERSION);
  }

  /** Completes each future with its partition's offset or error. */
  void list(Map<TopicPartition, CompletableFuture<OffsetResponse>> wanted) {
    Map<Integer, List<TopicPartition>> byLeader = new TreeMap<>();
    wanted.forEach((partition, future) -> {
      TopicImage topic = peers.view().image().topics().getTopic(partition.topic());
      PartitionRegistration state =
          topic == null ? null : topic.partitions().get(partition.partition());
      if (state == null || !state.hasLeader()) {
        future.complete(new OffsetResponse(-1, Errors.LEADER_NOT_AVAILABLE));
      } else if (state.leader == peers.nodeId()) {
        router.listOffset(
            query(partition, ListOffsetsRequest.LATEST_TIMESTAMP),
            found -> future.complete(resultOf(found)),
            future::completeExceptionally);
      } else {
        byLeader.computeIfAbsent(state.leader, id -> new ArrayList<>()).add(partition);
      }
    });
    byLeader
        .values()
        .forEach(partitions ->
            requests.send(
                partitions.get(0),
                request(partitions),
                response -> {
                  Map<TopicPartition, OffsetResponse> found = results(response);
                  for (TopicPartition one : partitions) {
                    requireNonNull(wanted.get(one))
                        .complete(
                            found.getOrDefault(
                                one, new OffsetResponse(-1, Errors.NETWORK_EXCEPTION)));
                  }
                }));
  }

  /** A consumer's lookup of a timestamp, under {@code read_uncommitted}. */
  static OffsetQuery query(TopicPartition partition, long timestamp) {
    return new OffsetQuery(
        partition.topic(),
        new ListOffsetsPartition().setPartitionIndex(partition.partition()).setTimestamp(timestamp),
        VERSION,
        false,
        ListOffsetsRequest.CONSUMER_REPLICA_ID,
        false);
  }

  private static ListOffsetsRequestData request(List<TopicPartition> partitions) {
    Map<String, ListOffsetsTopic> topics = new TreeMap<>();
    for (TopicPartition one : partitions) {
      topics
          .computeIfAbsent(one.topic(), name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(query(one, ListOffsetsRequest.LATEST_TIMESTAMP).partition());
    }
    return new ListOffsetsRequestData()
        .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
        .setTopics(List.copyOf(topics.values()));
  }

  private static Map<TopicPartition, OffsetResponse> results(@Nullable ApiMessage response) {
    Map<TopicPartition, OffsetResponse> found = new HashMap<>();
    if (response instanceof ListOffsetsResponseData listed) {
      for (var topic : listed.topics()) {
        topic
            .partitions()
            .forEach(one ->
                found.put(new TopicPartition(topic.name(), one.partitionIndex()), resultOf(one)));
      }
    }
    return found;
  }

  private static OffsetResponse resultOf(ListOffsetsPartitionResponse found) {
    return new OffsetResponse(found.offset(), Errors.forCode(found.errorCode()));
  }

  void stop() {
    requests.stop();
  }
}
