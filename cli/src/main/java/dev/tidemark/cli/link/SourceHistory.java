package dev.tidemark.cli.link;

import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.Calls;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** Sizes what a link copies from the source's tiered storage, which no log directory reports. */
final class SourceHistory {
  private SourceHistory() {}

  /**
   * Raises the local sizes of the topics' partitions to their whole sizes. Apache Kafka does not
   * report these, so its history is taken to have as many bytes per offset as its local log.
   */
  static void addTo(Map<TopicPartition, Long> sizes, Site source, List<TopicFacts> tiered)
      throws IOException, InterruptedException {
    if (source.calls().isTidemark()) {
      source.reports(tiered).addHistoryTo(sizes);
      return;
    }
    List<TopicPartition> partitions = TopicFacts.partitionsOf(tiered);
    Map<TopicPartition, Long> starts = offsets(source, partitions, OffsetSpec.earliest());
    Map<TopicPartition, Long> localStarts = offsets(source, partitions, OffsetSpec.earliestLocal());
    offsets(source, partitions, OffsetSpec.latest())
        .forEach((key, end) -> {
          double all = (double) (end - starts.getOrDefault(key, end));
          long local = Math.max(1, end - localStarts.getOrDefault(key, 0L));
          sizes.computeIfPresent(
              key, (any, bytes) -> Math.max(bytes, (long) (bytes * all / local)));
        });
  }

  private static Map<TopicPartition, Long> offsets(
      Site source, List<TopicPartition> partitions, OffsetSpec spec)
      throws IOException, InterruptedException {
    Map<TopicPartition, OffsetSpec> request = new HashMap<>();
    partitions.forEach(one -> request.put(one, spec));
    return source.listOffsets("size the tiered history of", request);
  }

  /**
   * Says what the history needs here. {@code untiered} are the originals whose mirrors are not
   * tiered.
   */
  static String note(Site local, List<TopicFacts> untiered, Map<TopicPartition, Long> sizes)
      throws IOException, InterruptedException {
    List<Integer> brokers =
        local.calls().brokers().stream().filter(one -> !one.isFenced()).map(Node::id).toList();
    List<LogDirDescription> dirs =
        Calls.await(
                "read the free space of " + local.side(),
                local.admin().describeLogDirs(brokers).allDescriptions())
            .values()
            .stream()
            .flatMap(one -> one.values().stream())
            .toList();
    Set<TopicPartition> mirrored = Set.copyOf(TopicFacts.partitionsOf(untiered));
    long availableBytes = 0;
    for (LogDirDescription dir : dirs) {
      availableBytes += dir.usableBytes().orElse(0);
      for (var replica : dir.replicaInfos().entrySet()) {
        availableBytes += mirrored.contains(replica.getKey()) ? replica.getValue().size() : 0;
      }
    }
    long neededBytes = 0;
    for (TopicFacts topic : untiered) {
      for (TopicPartition partition : topic.topicPartitions()) {
        neededBytes +=
            sizes.getOrDefault(partition, 0L) * Math.min(topic.replicationFactor(), brokers.size());
      }
    }
    return "%s%s is tiered at the source, and a mirror is not unless you set remote.storage.enable=true on it. With their history the replicas need about %s, and the disks here have %s for them."
        .formatted(
            neededBytes > availableBytes ? "Warning: the history will not fit. " : "",
            Phrases.firstAndCount(Site.namesOf(untiered)),
            Phrases.megabytes((double) neededBytes),
            Phrases.megabytes((double) availableBytes));
  }
}
