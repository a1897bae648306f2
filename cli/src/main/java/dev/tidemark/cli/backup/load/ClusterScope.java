package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.HiddenTopics;
import java.util.List;
import java.util.Set;

/**
 * Decides whether a cluster may take a whole backup, and which steps of that are left.
 *
 * <p>A whole restore sets the ACLs and configs, claims all topics, loads them, sets the quotas, and
 * opens the topics. The topics therefore show how far an interrupted run has come. A step that it
 * has finished is not repeated, since an administrator may have changed its result on purpose.
 */
record ClusterScope(ClusterAccess cluster, Generation generation, RestoreOptions options) {
  /** Returns the topics that are left to restore, and removes from {@code metadata} what is not. */
  List<TopicState> narrow(List<TopicState> topics, MetadataRestore metadata)
      throws CommandException, ClusterException, InterruptedException {
    String clusterId =
        cluster.retries.call(
            "describe the cluster", () -> cluster.admin.describeCluster().clusterId().get());
    boolean hasSameId = clusterId.equals(generation.clusterId());
    // Release 0.3.0 may have been restoring one topic, which would show in what the cluster lacks.
    boolean mayContinueUnknown = !hasSameId && !metadata.lacksAclsOrConfigs();
    boolean continues =
        topics.stream()
            .anyMatch(one ->
                one.existsAnd(one.topic()::isBegunWithClusterIn)
                    || (mayContinueUnknown
                        && one.existsAnd(one.topic()::isBegunWithUnknownScopeIn)));
    if (!continues) {
      requireNoTopics(topics);
      if (!options.allowsUsedCluster()) {
        requireUnused(topics, metadata, hasSameId);
      }
      return topics;
    }
    metadata.skipAclsAndConfigs();
    if (TopicState.finishedAmong(topics).isEmpty()) {
      return topics;
    }
    metadata.skipQuotas();
    return topics.stream().filter(TopicState::isUnfinished).toList();
  }

  private void requireNoTopics(List<TopicState> topics)
      throws CommandException, ClusterException, InterruptedException {
    if (cluster.retries.call(
        "list the topics", () -> HiddenTopics.exist(cluster.calls, cluster.calls.brokers()))) {
      throw CommandException.failed(
          "a whole backup is restored only into an empty cluster, and "
              + HiddenTopics.CAUSE
              + "; "
              + HiddenTopics.REMEDY);
    }
    Set<String> others = cluster.topicNames();
    topics.stream().filter(one -> !one.isInUse()).forEach(one -> others.remove(one.name()));
    if (!others.isEmpty()) {
      throw CommandException.failed(
          "a whole backup is restored only into an empty cluster, and this one has %s; name topics with --topic"
              .formatted(Phrases.firstAndCount(List.copyOf(others))));
    }
  }

  /** In a cluster with a past, an ACL or a config may be missing because it was removed. */
  private void requireUnused(List<TopicState> topics, MetadataRestore metadata, boolean hasSameId)
      throws CommandException, ClusterException, InterruptedException {
    if (metadata.differs() && hasSameId) {
      throw used(
          "has the id of the backup's cluster, and other ACLs, configs or quotas than the backup");
    }
    if (metadata.differs() && !metadata.ownOfCluster().isEmpty()) {
      throw used("has settings of its own: " + Phrases.firstAndCount(metadata.ownOfCluster()));
    }
    for (TopicState topic : topics) {
      if (topic.takesWrites()
          && topic.existsAnd(found -> RestoredConfigs.wouldReplace(topic.topic().saved(), found))) {
        throw used("has the topic " + topic.name() + " with configs of its own");
      }
    }
    // Such an application would go on from the start or the end, and with empty state stores.
    Set<String> active = GroupRestore.activeAmong(cluster, topics);
    if (!active.isEmpty()) {
      throw CommandException.failed(
          "there are members in %s, so their offsets cannot be restored; stop the clients, or go on without those offsets with --allow-used-cluster"
              .formatted(String.join(", ", active)));
    }
  }

  private static CommandException used(String evidence) {
    return CommandException.failed(
        "a whole backup is restored only into an empty cluster, and this one %s; name topics with --topic, or add what it lacks with --allow-used-cluster, which --dry-run shows first"
            .formatted(evidence));
  }
}
