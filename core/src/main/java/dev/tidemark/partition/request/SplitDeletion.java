package dev.tidemark.partition.request;

import dev.tidemark.shard.ShardCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;

/** Sends each shard its part of a DeleteRecords request, and joins the responses. */
final class SplitDeletion {
  private SplitDeletion() {}

  /** Returns an action that cancels the wait. */
  static Runnable start(
      ShardCalls<ShardPartitions> shards,
      DeleteRecordsRequestData request,
      Consumer<DeleteRecordsResponseData> done,
      Consumer<RuntimeException> onFailure) {
    int count = shards.placement().count();
    Map<Integer, DeleteRecordsResponseData> responses = new TreeMap<>();
    List<Runnable> cancellations = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int owner = i;
      DeleteRecordsRequestData part = partOf(request, shards, owner);
      cancellations.add(
          shards.<DeleteRecordsResponseData>await(
              owner,
              (partitions, result, failed) -> partitions.deleteRecords(part, result),
              response -> {
                responses.put(owner, response);
                if (responses.size() == count) {
                  done.accept(join(List.copyOf(responses.values())));
                }
              },
              onFailure));
    }
    return () -> cancellations.forEach(Runnable::run);
  }

  private static DeleteRecordsRequestData partOf(
      DeleteRecordsRequestData request, ShardCalls<?> shards, int owner) {
    DeleteRecordsRequestData part =
        new DeleteRecordsRequestData().setTimeoutMs(request.timeoutMs());
    for (DeleteRecordsTopic topic : request.topics()) {
      List<DeleteRecordsPartition> owned =
          topic.partitions().stream()
              .filter(
                  one -> shards.placement().ownerOf(topic.name(), one.partitionIndex()) == owner)
              .toList();
      part.topics().add(new DeleteRecordsTopic().setName(topic.name()).setPartitions(owned));
    }
    return part;
  }

  /** Every response lists all topics of the request, in the same order. */
  private static DeleteRecordsResponseData join(List<DeleteRecordsResponseData> responses) {
    List<DeleteRecordsTopicResult> joined = responses.get(0).topics().valuesList();
    for (DeleteRecordsResponseData other : responses.subList(1, responses.size())) {
      var into = joined.iterator();
      for (DeleteRecordsTopicResult topic : other.topics()) {
        var partitions = into.next().partitions();
        for (DeleteRecordsPartitionResult partition : topic.partitions()) {
          partitions.add(partition.duplicate()); // an element can be in one collection only
        }
      }
    }
    return responses.get(0);
  }
}
