package dev.tidemark.server.survey;

import dev.tidemark.server.contract.PartitionFacts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Finds when partitions were last written, by their largest record timestamps. */
public final class LatestWrites {
  private LatestWrites() {}

  /** Sends one request to each leader. Omits the partitions of a leader that does not respond. */
  public static Map<TopicPartition, Long> of(
      ClusterCalls calls, Survey survey, Set<TopicPartition> partitions) {
    Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
    for (TopicPartition partition : partitions) {
      PartitionFacts facts = survey.partitions().get(partition);
      if (facts != null && survey.isServed(partition)) {
        byLeader.computeIfAbsent(facts.leader(), id -> new ArrayList<>()).add(partition);
      }
    }
    List<CompletableFuture<ApiMessage>> pending = new ArrayList<>();
    byLeader.forEach((id, asked) -> {
      var request = OffsetListing.request(asked, ListOffsetsRequest.MAX_TIMESTAMP);
      pending.add(
          ClusterCalls.async(() -> calls.call(survey.broker(id), request, ClusterCalls.TIMEOUT_MS))
              .exceptionally(failure -> new ListOffsetsResponseData()));
    });
    Map<TopicPartition, Long> timesMs = new HashMap<>();
    for (CompletableFuture<ApiMessage> response : pending) {
      OffsetListing.results(response.join())
          .forEach((partition, result) -> timesMs.put(partition, result.timestamp()));
    }
    return timesMs;
  }
}
