package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Gives a restore topics that nobody else writes to: new ones, those of its interrupted run, and
 * those that have never had a record, as auto-creation leaves them.
 */
record TopicClaims(ClusterAccess cluster, Leaders leaders) {
  /** The restore id of a topic that has stopped taking writes, but is not known to be empty. */
  private static final String CHECKING = "checking";

  static String restoreIdOf(TopicFacts topic) {
    return topic.configs().getOrDefault(RestoreField.CONFIG, "");
  }

  /** Fails if an existing topic cannot take the restore. */
  static void check(TopicState state) throws CommandException {
    RestoredTopic topic = state.topic();
    TopicFacts existing = state.existing();
    if (existing == null || state.isUnfinished()) {
      return;
    }
    String id = restoreIdOf(existing);
    if (!id.isEmpty() && !id.equals(CHECKING)) {
      throw CommandException.failed(
          "%s holds part of another restore (%s); continue that with --generation, or delete the topic"
              .formatted(topic.name(), id));
    }
    if (state.isInUse()) {
      throw rejected(topic, "has had records");
    }
    if (existing.partitions() > topic.partitions().size()) {
      throw rejected(topic, "has more partitions than its copy");
    }
    if (existing.link().state() != TopicLink.State.WRITABLE
        || CommitConfig.of(existing.configs()).isQuorum()) {
      throw rejected(topic, "belongs to a link or uses quorum commit");
    }
  }

  private static CommandException rejected(RestoredTopic topic, String reason) {
    return CommandException.failed(
        "%s exists and %s, and a restore overwrites nothing; restore beside it with --topic %s --as NEW, or stop its clients and delete it"
            .formatted(topic.name(), reason, topic.saved().name()));
  }

  static NewTopic newTopic(RestoredTopic topic, int replicas) {
    return new NewTopic(topic.name(), topic.partitions().size(), (short) replicas)
        .configs(RestoredConfigs.initial(topic));
  }

  /** A broker's denial of an admin request does not name the topic. */
  static ClusterException withName(ClusterException e, RestoredTopic topic) {
    return e.error() == Errors.TOPIC_AUTHORIZATION_FAILED
        ? new ClusterException(
            String.valueOf(e.getMessage()), new TopicAuthorizationException(Set.of(topic.name())))
        : e;
  }

  /** Creates the topic, or takes it over. */
  void claim(TopicState planned, int replicas)
      throws CommandException, ClusterException, InterruptedException {
    RestoredTopic topic = planned.topic();
    if (planned.isUnfinished()) {
      return;
    }
    NewTopic created = newTopic(topic, replicas);
    try {
      cluster.retries.call(
          "create " + topic.name(),
          () -> cluster.admin.createTopics(List.of(created)).topicId(topic.name()).get());
    } catch (ClusterException e) {
      if (e.error() != Errors.TOPIC_ALREADY_EXISTS) {
        throw withName(e, topic);
      }
      TopicFacts existing = await(List.of(topic), (wanted, found) -> true).get(0);
      check(TopicState.read(cluster, leaders, List.of(topic)).get(0));
      if (!topic.isBegunIn(existing)) {
        takeOver(topic, existing);
      }
    }
  }

  private void takeOver(RestoredTopic topic, TopicFacts existing)
      throws CommandException, ClusterException, InterruptedException {
    cluster.alter(
        Map.of(topic.resource(), ClusterAccess.setting(Map.of(RestoreField.CONFIG, CHECKING))));
    boolean isEmpty = false;
    try {
      isEmpty = isStillEmpty(existing);
    } finally {
      if (!isEmpty) {
        cluster.alter(Map.of(topic.resource(), List.of(RestoredConfigs.END_RESTORE)));
      }
    }
    if (!isEmpty) {
      throw rejected(topic, "has had records");
    }
    if (existing.partitions() < topic.partitions().size()) {
      var growth = Map.of(topic.name(), NewPartitions.increaseTo(topic.partitions().size()));
      cluster.retries.call(
          "add partitions to " + topic.name(),
          () -> cluster.admin.createPartitions(growth).all().get());
    }
    cluster.alter(
        Map.of(
            topic.resource(), ClusterAccess.setting(RestoredConfigs.onTakeover(topic, existing))));
  }

  /** A leader responds only once it rejects producers, so the result lasts. */
  private boolean isStillEmpty(TopicFacts topic) throws ClusterException, InterruptedException {
    for (TopicPartition partition : topic.topicPartitions()) {
      if (new LeaderTarget(leaders, cluster.retries, partition, CHECKING).endOffset() > 0) {
        return false;
      }
    }
    return true;
  }

  /** Describes the topics, in their order, once all exist and meet the condition. */
  List<TopicFacts> await(
      List<RestoredTopic> topics, BiPredicate<RestoredTopic, TopicFacts> condition)
      throws ClusterException, InterruptedException {
    return cluster.retries.call(
        "describe the topics",
        () -> {
          var all = cluster.describe(topics.stream().map(RestoredTopic::name).toList());
          List<TopicFacts> described = new ArrayList<>();
          for (RestoredTopic topic : topics) {
            TopicFacts found = all.get(topic.name());
            if (found == null || !condition.test(topic, found)) {
              throw new IOException(topic.name() + " was changed, or a broker's metadata lags");
            }
            described.add(found);
          }
          return described;
        });
  }
}
