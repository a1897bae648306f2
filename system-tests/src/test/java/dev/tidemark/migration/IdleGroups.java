package dev.tidemark.migration;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Groups without members. There are dozens, since Kafka 2 needs an OffsetFetch for each. */
final class IdleGroups {
  private static final int GROUPS = 40;
  private static final TopicPartition PARTITION = new TopicPartition(OldTopics.UPGRADED, 0);

  private final Map<String, OffsetAndMetadata> committed = new HashMap<>();
  private int round;

  /** Commits a higher offset for each group. */
  void advance(Admin cluster) throws Exception {
    round++;
    List<Future<Void>> commits = new ArrayList<>();
    for (int i = 0; i < GROUPS; i++) {
      var offset = new OffsetAndMetadata(i + round, "round " + round);
      committed.put("idle-" + i, offset);
      commits.add(cluster.alterConsumerGroupOffsets("idle-" + i, Map.of(PARTITION, offset)).all());
    }
    for (var commit : commits) {
      commit.get();
    }
  }

  /** Whether that cluster has each group's latest offset. */
  boolean areCurrentAt(Admin cluster) throws Exception {
    for (var group : committed.entrySet()) {
      var offsets =
          cluster.listConsumerGroupOffsets(group.getKey()).partitionsToOffsetAndMetadata();
      if (!offsets.get().equals(Map.of(PARTITION, group.getValue()))) {
        return false;
      }
    }
    return true;
  }
}
