package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.protocol.field.RestoreField;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a restore will do. Making it changes nothing, and fails if the cluster would deny or reject
 * a step.
 *
 * @param topics those that are left to restore
 * @param brokers how many the cluster has
 * @param leftOut the topics of an interrupted restore that were deleted or replaced since
 */
record RestorePlan(
    List<TopicState> topics,
    int brokers,
    MetadataRestore metadata,
    GroupRestore groups,
    List<String> leftOut,
    PlanText text) {
  static RestorePlan make(
      ClusterAccess cluster, Leaders leaders, Selection selection, RestoreOptions options)
      throws CommandException, ClusterException, InterruptedException {
    requireLevel(cluster);
    PlanText text = new PlanText();
    selection.describe(text);
    SavedCluster saved = selection.generation().cluster();
    List<TopicState> all = new ArrayList<>();
    for (TopicState topic : TopicState.read(cluster, leaders, selection.topics())) {
      all.add(new RestoredTiering(cluster, text).fit(topic));
    }
    List<TopicState> topics = new ArrayList<>(all);
    MetadataRestore metadata = MetadataRestore.none(cluster);
    if (selection.isWhole()) {
      metadata = MetadataRestore.compare(cluster, saved, text);
      topics =
          new ArrayList<>(
              new ClusterScope(cluster, selection.generation(), options).narrow(all, metadata));
      metadata.validateQuotas();
      metadata.describe();
    }
    Set<String> leftOut = new TreeSet<>(all.stream().map(TopicState::name).toList());
    for (TopicState finished : TopicState.finishedAmong(all)) {
      text.note("Leaving " + finished.name() + " as it is, since it already takes writes.");
      topics.remove(finished);
      leftOut.remove(finished.name());
    }
    int brokers = cluster.retries.call("list the brokers", cluster.calls::brokers).size();
    PermissionProbe probe = new PermissionProbe(cluster, leaders);
    var changes = new TopicChanges(cluster, options, metadata.clusterConfigs(), text);
    for (TopicState topic : topics) {
      TopicClaims.check(topic);
      probe.checkLoad(topic.topic());
      changes.add(topic, options.replicasOf(topic.topic(), brokers));
      leftOut.remove(topic.name());
    }
    if (!selection.isWhole()) {
      new TopicReaders(cluster, options, text).check(topics, saved.acls());
      warnOfSchemas(cluster, selection, text);
    }
    // The groups of the original do not read a copy, and would lag in it for good.
    var originals = topics.stream().filter(one -> !one.topic().isRenamed()).toList();
    GroupRestore groups = GroupRestore.plan(cluster, originals, any -> true, false, probe, text);
    for (TopicState state : topics) {
      RestoredTopic topic = state.topic();
      if (topic.isRenamed() && !topic.groups().isEmpty()) {
        text.note(
            "No group gets offsets in %s. For those that will read it in place of %s, then run: %s"
                .formatted(
                    topic.name(),
                    topic.saved().name(),
                    options.offsetsCommand(topic, topic.groups())));
      }
    }
    return new RestorePlan(topics, brokers, metadata, groups, List.copyOf(leftOut), text);
  }

  /** A record has only its schema's id, which means nothing in another registry. */
  private static void warnOfSchemas(ClusterAccess cluster, Selection selection, PlanText text)
      throws ClusterException, InterruptedException {
    String name = SchemasTopic.NAME;
    Optional<SavedTopic> saved =
        selection.generation().topics().stream()
            .filter(one -> one.name().equals(name) && !one.wasDeleted())
            .findFirst();
    if (saved.isEmpty() || selection.topics().stream().anyMatch(one -> one.name().equals(name))) {
      return;
    }
    if (!cluster.topicNames().contains(name)) {
      text.warn("this cluster has no schemas. If the records use any, add --topic " + name);
      return;
    }
    String clusterId =
        cluster.retries.call(
            "describe the cluster", () -> cluster.admin.describeCluster().clusterId().get());
    if (!clusterId.equals(selection.generation().clusterId())) {
      text.note(
          "If the records use schemas, this cluster's registry must have those of the backup, under the same ids.");
    }
  }

  private static void requireLevel(ClusterAccess cluster)
      throws CommandException, ClusterException, InterruptedException {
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

  List<RestoredTopic> restored() {
    return topics.stream().map(TopicState::topic).toList();
  }
}
