package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cut.CutRange;
import dev.tidemark.log.common.LogId;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** Copies what is left up to one cut, and checks that nothing of it was removed before that. */
final class CutFinish {
  private final ClusterCopy copy;
  private final Map<TopicPartition, CutRange> ranges = new HashMap<>();
  private final Set<TopicPartition> finished = ConcurrentHashMap.newKeySet();
  private final Map<String, Uuid> vanished = new HashMap<>();
  private final Queue<CutRange> compacted = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable String> problem = new AtomicReference<>();

  /** Takes the partitions of the topics that the backup needs. */
  CutFinish(ClusterCopy copy, List<CutRange> cut) {
    this.copy = copy;
    for (CutRange range : cut) {
      String topic = range.id().topic();
      if (!Topic.isInternal(topic) || CoordinatorState.TOPICS.contains(topic)) {
        CutRange other = ranges.put(new TopicPartition(topic, range.id().partition()), range);
        if (other != null) {
          fail(range, "was deleted and created again");
        }
      }
    }
    for (CopiedTopic topic : copy.inOrder()) {
      for (TopicPartition id : topic.topic().topicPartitions()) {
        CutRange range = ranges.get(id);
        if (range == null || !range.id().topicId().equals(topic.topic().id())) {
          vanished.put(id.topic(), topic.topic().id());
        } else if (!range.isAvailable()) {
          fail(range, "had no leader that took part");
        }
      }
    }
  }

  /** Why the cut cannot be used, as a clause; null so far. */
  @Nullable String problem() {
    return problem.get();
  }

  private void fail(CutRange range, String what) {
    problem.compareAndSet(null, range.id().dirName() + " " + what);
  }

  /** Copies the partitions that the backup knows, and that are not finished yet. */
  void copyKnown() throws IOException, ClusterException, InterruptedException {
    Map<TopicPartition, LogRanges.Range> wanted = new HashMap<>();
    for (TopicPartition id : unfinished()) {
      CutRange range = requireNonNull(ranges.get(id));
      CopiedTopic topic = copy.find(id.topic());
      if (range.isAvailable() && topic != null && topic.topic().id().equals(range.id().topicId())) {
        wanted.put(id, new LogRanges.Range(range.startOffset(), range.endOffset(), 0));
      }
    }
    copy.pass(wanted, true, this::finish);
  }

  private void finish(
      TopicPartition id, PartitionCopy partition, LogSource source, Progress progress)
      throws IOException, ClusterException, InterruptedException {
    if (problem() == null) {
      CutRange range = requireNonNull(ranges.get(id));
      String failure;
      try {
        failure = partition.finish(source, range, progress);
      } catch (ClusterException e) {
        if (!(e.getCause() instanceof InvalidTopicException)) {
          throw e;
        }
        failure = "was deleted before it was copied";
      }
      if (failure != null) {
        fail(range, failure);
      } else if (partition.hasGap()) {
        compacted.add(range);
      }
      finished.add(id);
    }
  }

  /** The topics in which the cut and the copies still differ. */
  Set<String> changedTopics() {
    Set<String> names = new TreeSet<>(vanished.keySet());
    unfinished().forEach(id -> names.add(id.topic()));
    names.removeIf(Topic::isInternal);
    return names;
  }

  /** Takes the current state of the {@link #changedTopics}. */
  void update(Map<String, TopicFacts> current) throws IOException {
    for (Map.Entry<String, Uuid> topic : vanished.entrySet()) {
      TopicFacts now = current.get(topic.getKey());
      if (Topic.isInternal(topic.getKey()) || (now != null && now.id().equals(topic.getValue()))) {
        problem.compareAndSet(null, "its broker did not know " + topic.getKey() + " yet");
      } else {
        copy.remove(topic.getKey());
      }
    }
    current.values().forEach(copy::add);
  }

  /** Whether the cut has exactly the partitions that were copied. */
  boolean isCovered() {
    return vanished.isEmpty() && unfinished().isEmpty();
  }

  /** At first all partitions, and later those that were created after the last pass began. */
  private List<TopicPartition> unfinished() {
    return ranges.keySet().stream()
        .filter(
            id -> !finished.contains(id) && !copy.isLeftOut(requireNonNull(ranges.get(id)).id()))
        .toList();
  }

  /** The partitions in which compaction had removed something by the time they were read. */
  List<CutRange> compacted() {
    return List.copyOf(compacted);
  }

  /** Call last. Compaction must have used no record beyond the cut to remove one below it. */
  void check(List<CutRange> horizons) {
    Map<LogId, CutRange> byId = new HashMap<>();
    horizons.forEach(horizon -> byId.put(horizon.id(), horizon));
    for (CutRange range : compacted) {
      CutRange horizon = byId.get(range.id());
      if (horizon == null || horizon.leaderEpoch() != range.leaderEpoch()) {
        fail(range, "changed its leader");
      } else if (horizon.endOffset() > range.endOffset()) {
        fail(range, "was compacted before it was copied");
      }
    }
    unfinished()
        .forEach(id -> fail(requireNonNull(ranges.get(id)), "was being created or deleted"));
  }

  /** The number of partitions that each topic had at the cut. */
  Map<String, Integer> partitionCounts() {
    Map<String, Integer> counts = new HashMap<>();
    finished.forEach(id -> counts.merge(id.topic(), 1, Integer::sum));
    return counts;
  }
}
