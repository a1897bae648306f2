package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.group.OffsetsReplay;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.transaction.PreparedCommits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;

/**
 * The groups' offsets and the transactions' outcomes at a cut, from a replay of the internal
 * topics. A coordinator can only tell its present state.
 */
final class CoordinatorState {
  static final List<String> TOPICS =
      List.of(Topic.GROUP_METADATA_TOPIC_NAME, Topic.TRANSACTION_STATE_TOPIC_NAME);

  private final Map<Integer, BatchSink.Replayed<OffsetsReplay>> offsets =
      new ConcurrentSkipListMap<>();
  private final Map<Integer, BatchSink.Replayed<PreparedCommits>> commits =
      new ConcurrentSkipListMap<>();

  /** Starts to replay one of the {@link #TOPICS}. */
  CopiedTopic replay(TopicFacts topic) {
    return new Replay(topic, new ConcurrentHashMap<>(), index -> newSink(topic.name(), index));
  }

  private BatchSink newSink(String topic, int index) {
    return topic.equals(Topic.GROUP_METADATA_TOPIC_NAME)
        ? offsets.computeIfAbsent(
            index, any -> new BatchSink.Replayed<>(OffsetsReplay::new, OffsetsReplay::replay))
        : commits.computeIfAbsent(
            index, any -> new BatchSink.Replayed<>(PreparedCommits::new, PreparedCommits::replay));
  }

  private record Replay(
      TopicFacts topic, Map<Integer, PartitionCopy> partitions, IntFunction<BatchSink> sinks)
      implements CopiedTopic {
    @Override
    public PartitionCopy partition(int index, LogRanges.Range range) {
      // Starting over is cheap just after compaction, so any later pass that meets it does.
      return partitions.computeIfAbsent(
          index, any -> new PartitionCopy(sinks.apply(index), range.startOffset(), 0));
    }

    @Override
    public long lifetimeMs() {
      return 0;
    }
  }

  /**
   * By partition, the producers whose transaction there has committed, with or without a marker.
   */
  Map<TopicPartition, List<Long>> committedProducers() {
    Map<TopicPartition, List<Long>> producers = new HashMap<>();
    commits.values().forEach(partition -> partition.state().addTo(producers));
    return producers;
  }

  /** The consumer groups' offsets in these topics, by topic name. */
  Map<String, List<SavedTopic.GroupOffset>> offsetsIn(Map<String, Uuid> topicIds) {
    Map<TopicPartition, List<Long>> producers = committedProducers();
    Map<String, List<SavedTopic.GroupOffset>> byTopic = new HashMap<>();
    offsets.forEach((index, partition) -> {
      var own = new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, index);
      for (OffsetsReplay.Commit commit :
          partition.state().offsets(producers.getOrDefault(own, List.of()))) {
        Uuid id = topicIds.get(commit.key().topic());
        if (id != null
            && commit.isFor(id)
            && commit.offset() >= 0
            && !GroupOffsets.belongsToLink(commit.key().group())) {
          byTopic
              .computeIfAbsent(commit.key().topic(), any -> new ArrayList<>())
              .add(
                  new SavedTopic.GroupOffset(
                      commit.key().group(),
                      false,
                      commit.key().partition(),
                      commit.offset(),
                      commit.metadata()));
        }
      }
    });
    return byTopic;
  }
}
