package dev.tidemark.bench.load;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;

/** Groups that commit without members, since hundreds of consumers would take the brokers' CPU. */
public final class CommittingGroups {
  private static final int COMMIT_VERSION = 8;

  private final Map<String, List<TopicPartition>> assignments = new HashMap<>();

  /** Deals the partitions, each of another topic, to this many groups. */
  public CommittingGroups(Collection<TopicPartition> partitions, int groups) {
    int index = 0;
    for (TopicPartition partition : partitions) {
      assignments
          .computeIfAbsent("group-" + index++ % groups, group -> new ArrayList<>())
          .add(partition);
    }
  }

  /** Commits this offset in every partition. Returns false at the first error. */
  public boolean commit(Endpoint coordinator, long offset) throws IOException {
    try (Wire wire = new Wire(coordinator)) {
      for (var group : assignments.entrySet()) {
        var request = new OffsetCommitRequestData().setGroupId(group.getKey());
        for (TopicPartition partition : group.getValue()) {
          var commit =
              new OffsetCommitRequestPartition()
                  .setPartitionIndex(partition.partition())
                  .setCommittedOffset(offset);
          request
              .topics()
              .add(
                  new OffsetCommitRequestTopic()
                      .setName(partition.topic())
                      .setPartitions(List.of(commit)));
        }
        wire.send(Wire.frame(request, COMMIT_VERSION));
        if (!wire.responseTo(request, COMMIT_VERSION)
            .errorCounts()
            .keySet()
            .equals(Set.of(Errors.NONE))) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns the lowest offset of all groups in that cluster, or -1 if one is missing. */
  public long lowestOffset(Admin cluster) throws ExecutionException, InterruptedException {
    Map<String, ListConsumerGroupOffsetsSpec> specs = new HashMap<>();
    assignments.keySet().forEach(group -> specs.put(group, new ListConsumerGroupOffsetsSpec()));
    var result = cluster.listConsumerGroupOffsets(specs);
    long lowest = Long.MAX_VALUE;
    for (var group : assignments.entrySet()) {
      var offsets = result.partitionsToOffsetAndMetadata(group.getKey()).get();
      for (TopicPartition partition : group.getValue()) {
        OffsetAndMetadata found = offsets.get(partition);
        lowest = Math.min(lowest, found == null ? -1 : found.offset());
      }
    }
    return lowest;
  }
}
