package dev.tidemark.cli.backup.save;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.HiddenTopics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.apache.kafka.common.Uuid;

/** One run of {@code backup} against a running cluster, which adds a generation. */
public final class OnlineBackup {
  private final ClusterAccess cluster;
  private final BackupDirectory directory;
  private final Options options;
  private final long startedMs = System.currentTimeMillis();
  private final Map<String, SavedTopic> previousById = new LinkedHashMap<>();
  private long previousMs;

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
    requireAllTopicsVisible();
    try (ClusterCopy copy =
        new ClusterCopy(cluster, directory, options, Map.copyOf(previousById))) {
      copy.refresh();
      SavedCluster _ = new MetadataBackup(cluster).read(); // a denial shows before the copy
      directory.prune(true);
      return save(clusterId, copy, snapshot(copy));
    }
  }

  private Snapshot snapshot(ClusterCopy copy)
      throws IOException, ClusterException, InterruptedException {
    try (CutSnapshots cuts = new CutSnapshots(cluster, copy)) {
      Snapshot snapshot = cuts.take();
      copy.stopReplaying();
      return snapshot != null ? snapshot : UncutSnapshot.take(cluster, copy, cuts.problem());
    }
  }

  private Generation save(String clusterId, ClusterCopy copy, Snapshot snapshot)
      throws IOException, CommandException, ClusterException, InterruptedException {
    MetadataBackup state = new MetadataBackup(cluster);
    SavedCluster metadata = state.read();
    Map<String, Integer> factors = state.factorsAfterMoves();
    int number = directory.numbers().stream().findFirst().orElse(0) + 1;
    List<SavedTopic> saved = new ArrayList<>();
    long copiedBytes = 0;
    SortedMap<String, TopicFacts> unread = unread(copy);
    for (TopicCopy one : copy.store(snapshot, unread.keySet())) {
      TopicFacts topic = one.topic();
      saved.add(
          one.result(
              number,
              unread.containsKey(topic.name()) ? snapshot.forOlderCopy(startedMs) : snapshot,
              factors.getOrDefault(topic.name(), topic.replicationFactor())));
      previousById.remove(topic.id().toString());
      copiedBytes += one.copiedBytes();
    }
    saved.addAll(carryOver(unread));
    boolean hasCut = snapshot.noCutReason() == null;
    var generation =
        new Generation(
            directory.formatFor(hasCut),
            number,
            clusterId,
            hasCut ? startedMs : snapshot.timeMs(),
            saved,
            metadata,
            hasCut ? snapshot.timeMs() : 0,
            snapshot.noCutReason(),
            List.copyOf(unread.keySet()));
    directory.commit(generation);
    directory.prune(!unread.isEmpty());
    System.out.printf(
        "Saved and verified %s, of which %s were copied.%n",
        generation.describe(), Phrases.megabytes((double) copiedBytes));
    if (!hasCut) {
      System.err.printf(
          "Warning: generation %d is not one instant, because %s. After a restore, Kafka Connect and Kafka Streams may repeat or skip work.%n",
          number, snapshot.noCutReason());
    }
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
        previousMs = previous.startedMs();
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

  private void requireAllTopicsVisible()
      throws CommandException, ClusterException, InterruptedException {
    if (cluster.retries.call(
        "list the topics", () -> HiddenTopics.exist(cluster.calls, cluster.calls.brokers()))) {
      throw CommandException.failed(
          HiddenTopics.CAUSE + ", so the backup would be incomplete; " + HiddenTopics.REMEDY);
    }
  }

  /** The topics that exist, and that the generation should have had. */
  private SortedMap<String, TopicFacts> unread(ClusterCopy copy)
      throws ClusterException, InterruptedException {
    Map<String, Uuid> failed = new HashMap<>();
    copy.failed().forEach(topic -> failed.put(topic.name(), topic.id()));
    var unread =
        cluster.retries.call("describe the topics", () -> cluster.describe(failed.keySet()));
    unread.values().removeIf(one -> !one.id().equals(failed.get(one.name())));
    for (TopicFacts topic : copy.restoring()) {
      System.err.println("Warning: " + topic.name() + " is left out until its restore ends.");
      // A copy under a new name is nobody's data yet, and must not spoil every backup if it is
      // abandoned.
      if (RestoreField.isOfCluster(requireNonNull(topic.configs().get(RestoreField.CONFIG)))
          || previousById.values().stream().anyMatch(one -> one.name().equals(topic.name()))) {
        unread.put(topic.name(), topic);
      }
    }
    return unread;
  }

  /**
   * The last copies of the topics that this run has not saved. One expires only if the previous run
   * agrees on the time, so that a single wrong clock deletes nothing.
   */
  private List<SavedTopic> carryOver(Map<String, TopicFacts> unread) {
    List<SavedTopic> kept = new ArrayList<>();
    for (SavedTopic topic : previousById.values()) {
      TopicFacts live = unread.get(topic.name());
      long deletedMs = topic.wasDeleted() ? topic.deletedMs() : Math.max(startedMs, previousMs);
      long expiryMs = deletedMs + directory.keepDeleted().toMillis();
      if (live != null && live.id().toString().equals(topic.id())) {
        kept.add(topic);
      } else if (!directory.keepDeleted().isZero() && Math.min(startedMs, previousMs) < expiryMs) {
        kept.add(topic.deletedAt(deletedMs));
        if (!topic.wasDeleted()) {
          System.out.printf(
              "%s was deleted. Its copy from generation %d is kept until %s.%n",
              topic.name(), topic.generation(), Generation.time(expiryMs));
        }
      } else {
        System.out.printf(
            "The copy of the deleted topic %s from generation %d has expired.%n",
            topic.name(), topic.generation());
      }
    }
    return kept;
  }
}
