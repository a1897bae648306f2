package dev.tidemark.server.survey;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Builds a consumer's ListOffsets request and reads its response. The caller sends it. */
public final class OffsetListing {
  private OffsetListing() {}

  /** Asks for the same timestamp in each partition, whatever its leader epoch. */
  public static ListOffsetsRequestData request(
      Collection<TopicPartition> partitions, long timestamp) {
    return request(partitions, timestamp, Map.of());
  }

  /** Likewise, but a leader in another epoch rejects the partition. */
  public static ListOffsetsRequestData request(
      Collection<TopicPartition> partitions,
      long timestamp,
      Map<TopicPartition, Integer> leaderEpochs) {
    Map<TopicPartition, ListOffsetsPartition> queries = new HashMap<>();
    for (TopicPartition partition : partitions) {
      queries.put(
          partition,
          new ListOffsetsPartition()
              .setPartitionIndex(partition.partition())
              .setCurrentLeaderEpoch(
                  leaderEpochs.getOrDefault(partition, ListOffsetsResponse.UNKNOWN_EPOCH))
              .setTimestamp(timestamp));
    }
    return new ListOffsetsRequestData()
        .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
        .setTopics(ListOffsetsRequest.toListOffsetsTopics(queries));
  }

  /** Each partition's result, including those with an error. */
  public static Map<TopicPartition, ListOffsetsPartitionResponse> results(ApiMessage response) {
    Map<TopicPartition, ListOffsetsPartitionResponse> results = new LinkedHashMap<>();
    for (var topic : ((ListOffsetsResponseData) response).topics()) {
      for (var one : topic.partitions()) {
        results.put(new TopicPartition(topic.name(), one.partitionIndex()), one);
      }
    }
    return results;
  }

  /** The offsets of the partitions without an error. */
  public static Map<TopicPartition, Long> offsets(ApiMessage response) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    results(response)
        .forEach((partition, result) -> {
          if (result.errorCode() == Errors.NONE.code()) {
            offsets.put(partition, result.offset());
          }
        });
    return offsets;
  }

  /** The result of a request for one partition. */
  public static ListOffsetsPartitionResponse onlyResult(ApiMessage response) {
    return ((ListOffsetsResponseData) response).topics().get(0).partitions().get(0);
  }
}
