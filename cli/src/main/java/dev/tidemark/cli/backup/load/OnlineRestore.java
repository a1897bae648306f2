package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code restore} into a running cluster. Its only state is in the cluster: the topics'
 * {@link RestoreField#CONFIG} and their log end offsets. So any machine can repeat it.
 */
public record OnlineRestore(ClusterAccess cluster, BackupDirectory directory, Options options) {
  /**
   * The command's options.
   *
   * @param connection the options with which a suggested command reaches the cluster
   */
  public record Options(
      double bytesPerSecond,
      @Nullable Short replicationFactor,
      boolean keepsRetention,
      String connection) {}

  public void run(Selection selection)
      throws IOException, CommandException, ClusterException, InterruptedException {
    requireLevel();
    try (Leaders leaders = cluster.newLeaders()) {
      TopicClaims claims = new TopicClaims(cluster, leaders);
      List<RestoredTopic> topics = check(selection, claims);
      verify(topics);
      MetadataRestore metadata =
          selection.cluster() == null ? null : new MetadataRestore(cluster, selection.cluster());
      if (metadata != null) {
        metadata.restoreAcls(); // before there are records to protect
        metadata.restoreConfigs();
      }
      prepare(topics, claims);
      GroupRestore groups = new GroupRestore(cluster);
      // First, so that a consumer that starts meanwhile waits at its offset.
      Set<String> active = groups.restore(topics, offset -> !offset.share());
      load(topics);
      setStartOffsets(topics);
      active.addAll(groups.restore(topics, SavedTopic.GroupOffset::share));
      if (metadata != null) {
        metadata.restoreQuotas(); // last, since they may throttle this user
      }
      open(topics);
      report(topics, active, selection.cluster());
    }
  }

  private void requireLevel() throws CommandException, ClusterException, InterruptedException {
    var features =
        cluster.retries.call(
            "read the features", () -> cluster.admin.describeFeatures().featureMetadata().get());
    var level = features.finalizedFeatures().get(MetadataBootstrap.TIDEMARK_FEATURE);
    short needed = ClusterFeatures.levelOf(RestoreField.CONFIG);
    if (level == null || level.maxVersionLevel() < needed) {
      throw CommandException.failed(
          "a restore needs level %d of tidemark.version; upgrade all nodes, then run 'tidemark feature upgrade'"
              .formatted(needed));
    }
  }

  /** Returns the topics that are left to restore. Changes nothing. */
  private List<RestoredTopic> check(Selection selection, TopicClaims claims)
      throws CommandException, ClusterException, InterruptedException {
    List<String> names = selection.topics().stream().map(RestoredTopic::name).toList();
    var existing = cluster.retries.call("describe the topics", () -> cluster.describe(names));
    Set<String> running =
        existing.values().stream().map(TopicClaims::restoreIdOf).collect(Collectors.toSet());
    boolean wasInterrupted =
        selection.topics().stream().map(RestoredTopic::restoreId).anyMatch(running::contains);
    if (selection.cluster() != null && !wasInterrupted) {
      Set<String> others = cluster.topicNames();
      names.forEach(others::remove);
      if (!others.isEmpty()) {
        throw CommandException.failed(
            "a whole backup is restored only into an empty cluster, and this one has %s; name topics with --topic"
                .formatted(Phrases.firstAndCount(List.copyOf(others))));
      }
    }
    List<RestoredTopic> left = new ArrayList<>();
    for (RestoredTopic topic : selection.topics()) {
      TopicFacts found = existing.get(topic.name());
      if (found != null && wasInterrupted && claims.mayBeFinished(topic, found)) {
        System.err.println("Leaving " + topic.name() + " as it is, since it already takes writes.");
        continue;
      }
      if (found != null) {
        claims.check(topic, found);
      }
      left.add(topic);
    }
    return left;
  }

  private void verify(List<RestoredTopic> topics)
      throws IOException, CommandException, InterruptedException {
    List<String> damage = new Verification(directory).damageIn(copiesOf(topics));
    if (!damage.isEmpty()) {
      throw CommandException.failed(
          "nothing is restored, because of damage in %s; 'tidemark backup --verify %s' shows which other --generation or --topic is intact"
              .formatted(damage.get(0), directory.location()));
    }
  }

  private static List<SavedTopic> copiesOf(List<RestoredTopic> topics) {
    return topics.stream().map(RestoredTopic::saved).toList();
  }

  private void prepare(List<RestoredTopic> topics, TopicClaims claims)
      throws CommandException, ClusterException, InterruptedException {
    int brokers = cluster.retries.call("list the brokers", cluster.calls::brokers).size();
    Short given = options.replicationFactor;
    for (RestoredTopic topic : topics) {
      claims.claim(
          topic, given != null ? given : Math.min(brokers, topic.saved().replicationFactor()));
    }
    List<TopicFacts> claimed =
        claims.await(
            topics, (topic, found) -> TopicClaims.restoreIdOf(found).equals(topic.restoreId()));
    Map<ConfigResource, List<AlterConfigOp>> changes = new HashMap<>();
    for (int i = 0; i < topics.size(); i++) {
      SavedTopic saved = topics.get(i).saved();
      TopicFacts found = claimed.get(i);
      changes.put(
          topics.get(i).resource(),
          ClusterAccess.setting(RestoredConfigs.beforeRecords(saved, found.configs())));
      int wanted = given != null ? given : saved.replicationFactor();
      if (found.replicationFactor() < wanted) {
        System.err.printf(
            "Warning: %s has the replication factor %d. With enough brokers, run 'tidemark topic set-replication-factor %d %s%s'.%n",
            found.name(), found.replicationFactor(), wanted, found.name(), options.connection);
      }
    }
    cluster.alter(changes);
  }

  private void load(List<RestoredTopic> topics)
      throws IOException, ClusterException, InterruptedException {
    Progress progress =
        new Progress("Restoring", SavedTopic.bytesOf(copiesOf(topics)), options.bytesPerSecond);
    List<ClusterAccess.Task> tasks = new ArrayList<>();
    for (RestoredTopic topic : topics) {
      for (TopicPartition partition : topic.partitions()) {
        ChunkFiles files = directory.partition(topic.saved().id(), partition.partition());
        tasks.add(
            leaders -> {
              var target = new LeaderTarget(leaders, cluster.retries, partition, topic.restoreId());
              new PartitionLoad(files, topic.copyOf(partition), target, progress).run();
            });
      }
    }
    cluster.runAll(
        tasks,
        topics.stream().map(one -> one.saved().effective(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)));
  }

  private void setStartOffsets(List<RestoredTopic> topics)
      throws ClusterException, InterruptedException {
    Map<TopicPartition, RecordsToDelete> starts = new HashMap<>();
    for (RestoredTopic topic : topics) {
      topic
          .partitions()
          .forEach(
              one ->
                  starts.put(one, RecordsToDelete.beforeOffset(topic.copyOf(one).startOffset())));
    }
    starts.values().removeIf(start -> start.beforeOffset() == 0);
    if (!starts.isEmpty()) {
      cluster.retries.call(
          "set the log start offsets", () -> cluster.admin.deleteRecords(starts).all().get());
    }
  }

  /** Gives the topics their final configs, and lets producers in. */
  private void open(List<RestoredTopic> topics) throws ClusterException, InterruptedException {
    Map<ConfigResource, List<AlterConfigOp>> changes = new HashMap<>();
    for (RestoredTopic topic : topics) {
      SavedTopic saved = topic.saved();
      String slack = saved.configs().get(CommitConfig.SLACK);
      if (slack != null) {
        MetadataRestore.setIfValid(cluster, topic.resource(), Map.of(CommitConfig.SLACK, slack));
      }
      Map<String, String> configs = new TreeMap<>(RestoredConfigs.afterRecords(saved));
      OptionalLong retentionMs =
          RestoredConfigs.longerRetentionMs(saved, System.currentTimeMillis());
      if (retentionMs.isPresent() && !options.keepsRetention) {
        configs.put(TopicConfig.RETENTION_MS_CONFIG, String.valueOf(retentionMs.getAsLong()));
        System.err.printf(
            "Warning: %s has expired records, so its retention.ms is raised to %d, also for new records. Once the old ones are read, run 'tidemark config set --topic %s retention.ms=%s%s'.%n",
            topic.name(),
            retentionMs.getAsLong(),
            topic.name(),
            saved.effective(TopicConfig.RETENTION_MS_CONFIG),
            options.connection);
      }
      List<AlterConfigOp> operations = new ArrayList<>(ClusterAccess.setting(configs));
      operations.add(RestoredConfigs.END_RESTORE);
      changes.put(topic.resource(), operations);
    }
    cluster.alter(changes);
  }

  private void report(
      List<RestoredTopic> topics, Set<String> active, @Nullable SavedCluster metadata) {
    for (RestoredTopic topic : topics) {
      SavedTopic saved = topic.saved();
      System.out.printf(
          "Restored %s from generation %d of %s: %s.%n",
          topic.name(),
          saved.generation(),
          Generation.time(saved.savedMs()),
          Phrases.megabytes((double) saved.bytes()));
      saved.offsets().stream()
          .map(SavedTopic.GroupOffset::group)
          .filter(active::contains)
          .distinct()
          .forEach(group -> warnOfMembers(topic, group));
    }
    if (metadata != null) {
      System.out.println("Restored the cluster: " + SavedTopic.summary(copiesOf(topics)) + ".");
      metadata
          .omitted()
          .forEach(one -> System.out.println("Not restored: " + TextTable.escape(one) + "."));
    }
  }

  private void warnOfMembers(RestoredTopic topic, String group) {
    SavedTopic saved = topic.saved();
    String command =
        "tidemark restore --from %s --generation %d --topic %s%s --group %s%s"
            .formatted(
                CommandText.quote(directory.location()),
                saved.generation(),
                saved.name(),
                topic.name().equals(saved.name()) ? "" : " --as " + topic.name(),
                CommandText.quote(group),
                options.connection);
    System.err.println(
        TextTable.escape(
            "Warning: the group %s has members, so it did not get its offsets. Stop them, and run: %s"
                .formatted(group, command)));
  }
}
