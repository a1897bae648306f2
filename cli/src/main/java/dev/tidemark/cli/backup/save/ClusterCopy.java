package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.jspecify.annotations.Nullable;

/**
 * The copies of a cluster's topics during one backup, and the passes that bring them close to the
 * logs. A topic that cannot be read does not keep the others from being saved.
 */
final class ClusterCopy implements AutoCloseable {
  /** Each costs a timeout, and more of them suggest an outage. */
  private static final int MAX_FAILED_TOPICS = 5;

  /** After a pass this short, little is left. */
  private static final long SHORT_PASS_NS = 1_000_000_000;

  /** Passes go on only while each takes less than this share of the one before. */
  private static final double MIN_GAIN = 0.7;

  private final ClusterAccess cluster;
  private final BackupDirectory directory;
  private final OnlineBackup.Options options;
  private final Map<String, SavedTopic> previousById;
  private final SortedMap<String, TopicCopy> topics = new TreeMap<>();
  private final SortedMap<String, CopiedTopic> replayed = new TreeMap<>();
  private final SortedMap<String, TopicFacts> restoring = new TreeMap<>();
  private final Set<String> failed = ConcurrentHashMap.newKeySet();
  private final Set<String> unavailable = ConcurrentHashMap.newKeySet();
  private @Nullable Progress progress;

  /** The work of a pass on one partition. */
  interface Step {
    void run(TopicPartition id, PartitionCopy copy, LogSource source, Progress progress)
        throws IOException, ClusterException, InterruptedException;
  }

  ClusterCopy(
      ClusterAccess cluster,
      BackupDirectory directory,
      OnlineBackup.Options options,
      Map<String, SavedTopic> previousById) {
    this.cluster = cluster;
    this.directory = directory;
    this.options = options;
    this.previousById = previousById;
  }

  /** Follows the creation and deletion of topics, and changes to their configs and partitions. */
  void refresh() throws IOException, ClusterException, InterruptedException {
    Set<String> names = cluster.topicNames();
    var current = cluster.retries.call("describe the topics", () -> cluster.describe(names));
    for (TopicCopy copy : List.copyOf(topics.values())) {
      TopicFacts now = current.get(copy.topic().name());
      if (now == null || !now.id().equals(copy.topic().id()) || isRestoring(now)) {
        remove(copy.topic().name());
      }
    }
    restoring.clear();
    current.values().forEach(this::add);
  }

  /** Forgets a topic that was deleted. */
  void remove(String name) throws IOException {
    TopicCopy removed = topics.remove(name);
    failed.remove(name);
    if (removed != null) {
      removed.close();
    }
  }

  /** Adds a topic, or takes its newer description. */
  void add(TopicFacts topic) {
    TopicCopy known = topics.get(topic.name());
    if (isRestoring(topic)) {
      restoring.put(topic.name(), topic);
    } else if (known == null) {
      topics.put(
          topic.name(), new TopicCopy(directory, topic, previousById.get(topic.id().toString())));
    } else if (known.topic().id().equals(topic.id())) {
      known.update(topic);
    }
  }

  /** As for a broker, an empty value means no restore. */
  private static boolean isRestoring(TopicFacts topic) {
    return !topic.configs().getOrDefault(RestoreField.CONFIG, "").isBlank();
  }

  /** Has the passes read an internal topic too. */
  void addReplayed(CopiedTopic topic) {
    replayed.put(topic.topic().name(), topic);
  }

  void stopReplaying() {
    failed.removeAll(replayed.keySet());
    replayed.clear();
  }

  /** The topic of that name, even if it has failed. */
  @Nullable CopiedTopic find(String name) {
    return topics.containsKey(name) ? topics.get(name) : replayed.get(name);
  }

  boolean hasFailed(String name) {
    return failed.contains(name);
  }

  /** Whether this very topic has failed, or is being restored. */
  boolean isLeftOut(LogId id) {
    CopiedTopic known = hasFailed(id.topic()) ? find(id.topic()) : null;
    TopicFacts topic = known != null ? known.topic() : restoring.get(id.topic());
    return topic != null && topic.id().equals(id.topicId());
  }

  Collection<TopicFacts> restoring() {
    return restoring.values();
  }

  /** The ids of the topics to save by name, even of those that have failed. */
  Map<String, Uuid> topicIds() {
    Map<String, Uuid> ids = new HashMap<>();
    topics.forEach((name, copy) -> ids.put(name, copy.topic().id()));
    return ids;
  }

  /** The topics to save, without those that have failed. */
  List<TopicCopy> readable() {
    return topics.values().stream().filter(one -> !failed.contains(one.topic().name())).toList();
  }

  List<TopicFacts> failed() {
    return topics.values().stream()
        .map(TopicCopy::topic)
        .filter(one -> failed.contains(one.name()))
        .toList();
  }

  /** The topics that a pass reads. What may be removed soon goes first. */
  List<CopiedTopic> inOrder() {
    return Stream.<CopiedTopic>concat(topics.values().stream(), replayed.values().stream())
        .filter(one -> !failed.contains(one.topic().name()))
        .sorted(Comparator.comparingLong(CopiedTopic::lifetimeMs))
        .toList();
  }

  /** Copies in passes until little is left, or the writers are too fast for that. */
  void catchUp() throws IOException, ClusterException, InterruptedException {
    for (long beforeNs = Long.MAX_VALUE; ; ) {
      boolean isFirst = progress == null;
      Map<TopicPartition, LogRanges.Range> ranges = readRanges(isFirst);
      long startNs = System.nanoTime();
      if (isFirst) {
        plan(ranges);
      }
      catchUp(ranges, false);
      long tookNs = System.nanoTime() - startNs;
      if (tookNs < SHORT_PASS_NS || (double) tookNs > MIN_GAIN * (double) beforeNs) {
        return;
      }
      beforeNs = tookNs;
      refresh();
    }
  }

  private Map<TopicPartition, LogRanges.Range> readRanges(boolean withSizes)
      throws ClusterException, InterruptedException {
    try (LogRanges logs =
        new LogRanges(cluster, inOrder().stream().map(CopiedTopic::topic).toList())) {
      return logs.current(withSizes);
    }
  }

  private void plan(Map<TopicPartition, LogRanges.Range> ranges)
      throws IOException, InterruptedException {
    long earlierBytes = 0;
    long newBytes = 0;
    for (var partition : ranges.entrySet()) {
      TopicCopy topic = topics.get(partition.getKey().topic());
      List<Chunk> earlier =
          topic == null
              ? List.of()
              : topic.findEarlier(partition.getKey().partition(), partition.getValue());
      earlierBytes += Chunk.bytesOf(earlier);
      newBytes += partition.getValue().bytesAfter(earlier);
    }
    Progress verified = new Progress("Verifying earlier copies", earlierBytes, 0);
    for (TopicCopy topic : topics.values()) {
      topic.checkEarlier(options.isQuick(), verified);
    }
    progress = new Progress("Copying", newBytes, options.bytesPerSecond());
  }

  /** Makes one pass. A topic that lacks a range has failed. */
  void catchUp(Map<TopicPartition, LogRanges.Range> ranges, boolean isLast)
      throws IOException, ClusterException, InterruptedException {
    for (CopiedTopic topic : inOrder()) {
      if (!ranges.keySet().containsAll(topic.topic().topicPartitions())) {
        failed.add(topic.topic().name());
      }
    }
    pass(
        ranges,
        isLast,
        (id, copy, source, rate) ->
            copy.catchUp(source, requireNonNull(ranges.get(id)), isLast, rate));
  }

  /** Runs the step on each partition that has a range. In the last pass, little is left of each. */
  void pass(Map<TopicPartition, LogRanges.Range> ranges, boolean isLast, Step step)
      throws IOException, ClusterException, InterruptedException {
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    for (CopiedTopic topic : inOrder()) {
      for (TopicPartition id : topic.topic().topicPartitions()) {
        LogRanges.Range range = ranges.get(id);
        if (range != null) {
          tasks.add(leaders -> run(step, topic, id, range, leaders));
        }
      }
    }
    if (isLast) {
      cluster.runShort(tasks, maxMessageBytes());
    } else {
      cluster.runAll(tasks, maxMessageBytes());
    }
  }

  private Stream<String> maxMessageBytes() {
    return topics.values().stream().map(one -> one.config(TopicConfig.MAX_MESSAGE_BYTES_CONFIG));
  }

  private void run(
      Step step, CopiedTopic topic, TopicPartition id, LogRanges.Range range, Leaders leaders)
      throws IOException, ClusterException, InterruptedException {
    if (failed.contains(id.topic())) {
      return;
    }
    try {
      var source = new LeaderSource(leaders, cluster.retries, topic.topic(), id);
      step.run(id, topic.partition(id.partition(), range), source, requireNonNull(progress));
    } catch (ClusterException e) {
      failed.add(id.topic());
      boolean isDenied = e.getCause() instanceof AuthorizationException;
      boolean wasDeleted = e.getCause() instanceof InvalidTopicException;
      if (!wasDeleted) {
        unavailable.add(id.topic());
      }
      if (topics.containsKey(id.topic()) && (isDenied || unavailable.size() > MAX_FAILED_TOPICS)) {
        throw e;
      }
      System.err.println("Warning: " + e.getMessage() + ".");
    }
  }

  /**
   * Makes the snapshot's copies durable, and returns them. So it does with the {@code unread}
   * topics that a pass has copied, since their brokers may never return.
   */
  List<TopicCopy> store(Snapshot snapshot, Set<String> unread)
      throws IOException, ClusterException, InterruptedException {
    List<TopicCopy> saved = new ArrayList<>();
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    for (TopicCopy topic : topics.values()) {
      String name = topic.topic().name();
      int partitions = hasFailed(name) ? 0 : snapshot.partitions().getOrDefault(name, 0);
      if (unread.contains(name) && topic.isWhole()) {
        partitions = topic.topic().partitions();
      }
      if (partitions > 0) {
        saved.add(topic);
        IntStream.range(0, partitions).forEach(index -> tasks.add(leaders -> topic.store(index)));
      }
    }
    cluster.runAll(tasks, maxMessageBytes());
    return saved;
  }

  @Override
  public void close() throws IOException {
    for (TopicCopy topic : topics.values()) {
      topic.close();
    }
  }
}
