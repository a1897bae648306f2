package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.HiddenTopics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;

/** One run of {@code backup} against a running cluster, which adds a generation. */
public final class OnlineBackup {
  /** Each costs a timeout, and more of them suggest an outage. */
  private static final int MAX_FAILED_TOPICS = 5;

  private final ClusterAccess cluster;
  private final BackupDirectory directory;
  private final Options options;
  private final long startedMs = System.currentTimeMillis();
  private final Map<String, SavedTopic> previousById = new LinkedHashMap<>();
  private final Set<String> failedTopics = ConcurrentHashMap.newKeySet();

  /** The command's options. */
  public record Options(double bytesPerSecond, boolean isQuick) {}

  public OnlineBackup(ClusterAccess cluster, BackupDirectory directory, Options options) {
    this.cluster = cluster;
    this.directory = directory;
    this.options = options;
  }

  /** Returns the new generation. Throws if that is incomplete. */
  public Generation run()
      throws IOException, CommandException, ClusterException, InterruptedException {
    Retries retries = cluster.retries;
    String clusterId =
        retries.call(
            "describe the cluster", () -> cluster.admin.describeCluster().clusterId().get());
    readPrevious(clusterId);
    SortedMap<String, TopicFacts> topics = describeTopics();
    MetadataBackup state = new MetadataBackup(cluster);
    Map<String, Integer> factors = state.factorsAfterMoves();
    directory.prune(true);
    SavedCluster metadata = state.read();
    // Before the end offsets, so that the backup has all that the groups had read or written.
    var offsets = retries.call("read the groups' offsets", () -> state.offsets(topics.keySet()));
    List<TopicCopy> copies = plan(topics.values());
    long copiedBytes = copy(copies);

    int number = directory.numbers().stream().findFirst().orElse(0) + 1;
    List<SavedTopic> saved = new ArrayList<>();
    for (TopicCopy copy : copies.stream().filter(TopicCopy::isComplete).toList()) {
      String name = copy.topic().name();
      int factor = factors.getOrDefault(name, copy.topic().replicationFactor());
      saved.add(copy.result(number, startedMs, factor, offsets.getOrDefault(name, List.of())));
      previousById.remove(copy.topic().id().toString());
      topics.remove(name);
    }
    SortedMap<String, TopicFacts> unread = stillExisting(topics);
    saved.addAll(carryOver(unread));
    var generation =
        new Generation(
            directory.formatFor(false),
            number,
            clusterId,
            startedMs,
            saved,
            metadata,
            0,
            "this build cannot cut",
            List.copyOf(unread.keySet()));
    directory.commit(generation);
    directory.prune(!unread.isEmpty());
    System.out.printf(
        "Saved and verified %s, of which %s were copied.%n",
        generation.describe(), Phrases.megabytes((double) copiedBytes));
    if (!unread.isEmpty()) {
      throw CommandException.failed(
          "generation %d has only an earlier copy, or none, of %s; see 'tidemark doctor', and run the backup again"
              .formatted(number, String.join(", ", unread.keySet())));
    }
    return generation;
  }

  private void readPrevious(String clusterId) throws IOException, CommandException {
    for (int number : directory.numbers()) {
      try {
        Generation previous = directory.read(number);
        if (!previous.clusterId().equals(clusterId)) {
          throw CommandException.failed(
              "%s has backups of the cluster %s, but this is %s; give each cluster its own directory"
                  .formatted(directory.location(), previous.clusterId(), clusterId));
        }
        previous.topics().forEach(topic -> previousById.put(topic.id(), topic));
        return;
      } catch (DamagedFileException e) {
        System.err.println("Warning: " + e.getMessage() + ". Check the disk.");
      }
    }
    if (!directory.numbers().isEmpty()) {
      throw CommandException.failed(
          directory.location()
              + " has no intact generation, and a backup would delete its records; choose another --to");
    }
  }

  private SortedMap<String, TopicFacts> describeTopics()
      throws CommandException, ClusterException, InterruptedException {
    if (cluster.retries.call(
        "list the topics", () -> HiddenTopics.exist(cluster.calls, cluster.calls.brokers()))) {
      throw CommandException.failed(
          HiddenTopics.CAUSE + ", so the backup would be incomplete; " + HiddenTopics.REMEDY);
    }
    Set<String> names = cluster.topicNames();
    var topics = cluster.retries.call("describe the topics", () -> cluster.describe(names));
    for (TopicFacts topic : List.copyOf(topics.values())) {
      if (topic.explicitKeys().contains(RestoreField.CONFIG)) {
        System.err.println("Warning: " + topic.name() + " is left out until its restore ends.");
        topics.remove(topic.name());
      }
    }
    return topics;
  }

  private List<TopicCopy> plan(Collection<TopicFacts> topics)
      throws IOException, ClusterException, InterruptedException {
    Map<TopicPartition, LogRanges.Range> ranges = LogRanges.of(cluster, topics);
    List<TopicCopy> copies = new ArrayList<>();
    for (TopicFacts topic : topics) {
      if (ranges.keySet().containsAll(topic.topicPartitions())) {
        var own =
            topic.topicPartitions().stream().map(one -> requireNonNull(ranges.get(one))).toList();
        copies.add(new TopicCopy(directory, topic, own, previousById.get(topic.id().toString())));
      }
    }
    long earlierBytes = copies.stream().mapToLong(TopicCopy::earlierBytes).sum();
    Progress progress = new Progress("Verifying earlier copies", earlierBytes, 0);
    for (TopicCopy copy : copies) {
      copy.checkEarlier(options.isQuick, progress);
    }
    return copies;
  }

  /** Returns the number of bytes copied. */
  private long copy(List<TopicCopy> copies)
      throws IOException, ClusterException, InterruptedException {
    long newBytes = copies.stream().mapToLong(TopicCopy::estimateNewBytes).sum();
    Progress progress = new Progress("Copying", newBytes, options.bytesPerSecond);
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    // What expires soon goes first.
    for (TopicCopy copy :
        copies.stream().sorted(Comparator.comparingLong(TopicCopy::retentionMs)).toList()) {
      for (TopicPartition partition : copy.topic().topicPartitions()) {
        tasks.add(leaders -> copyPartition(copy, partition, leaders, progress));
      }
    }
    cluster.runAll(
        tasks, copies.stream().map(copy -> copy.config(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)));
    return progress.doneBytes();
  }

  /** A topic that cannot be read does not keep the others from being saved. */
  private void copyPartition(
      TopicCopy copy, TopicPartition partition, Leaders leaders, Progress progress)
      throws IOException, ClusterException, InterruptedException {
    if (failedTopics.contains(partition.topic())) {
      return;
    }
    try {
      var source = new LeaderSource(leaders, cluster.retries, copy.topic(), partition);
      copy.copy(partition.partition(), source, progress);
    } catch (ClusterException e) {
      boolean wasDeleted = e.getCause() instanceof InvalidTopicException;
      if (!wasDeleted) {
        failedTopics.add(partition.topic());
      }
      if (e.getCause() instanceof AuthorizationException
          || failedTopics.size() > MAX_FAILED_TOPICS) {
        throw e;
      }
      System.err.println("Warning: " + e.getMessage() + ".");
    }
  }

  private SortedMap<String, TopicFacts> stillExisting(Map<String, TopicFacts> topics)
      throws ClusterException, InterruptedException {
    var now = cluster.retries.call("describe the topics", () -> cluster.describe(topics.keySet()));
    now.values().removeIf(one -> !one.id().equals(requireNonNull(topics.get(one.name())).id()));
    return now;
  }

  /** The last copies of the topics that this run has not saved. */
  private List<SavedTopic> carryOver(Map<String, TopicFacts> unread) {
    List<SavedTopic> kept = new ArrayList<>();
    for (SavedTopic topic : previousById.values()) {
      TopicFacts live = unread.get(topic.name());
      long deletedMs = topic.wasDeleted() ? topic.deletedMs() : startedMs;
      long expiryMs = deletedMs + directory.keepDeleted().toMillis();
      if (live != null && live.id().toString().equals(topic.id())) {
        kept.add(topic);
      } else if (startedMs < expiryMs) {
        kept.add(topic.deletedAt(deletedMs));
        if (!topic.wasDeleted()) {
          System.out.printf(
              "%s was deleted. Its copy from generation %d is kept until %s.%n",
              topic.name(), topic.generation(), Generation.time(expiryMs));
        }
      }
    }
    return kept;
  }
}
