package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Leaders;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;

/**
 * One run of {@code restore} into a running cluster. Its only state is in the cluster: the topics'
 * {@link RestoreField#CONFIG} and their log end offsets. So any machine can repeat it. {@link
 * ClusterScope} relies on the order of its steps.
 */
public record OnlineRestore(
    ClusterAccess cluster, BackupDirectory directory, RestoreOptions options) {
  public void run(Selection selection)
      throws IOException, CommandException, ClusterException, InterruptedException {
    try (Leaders leaders = cluster.newLeaders()) {
      RestorePlan shown = RestorePlan.make(cluster, leaders, selection, options);
      shown.text().print(options.isDryRun());
      if (options.isDryRun()) {
        return;
      }
      RecordsRestore records = new RecordsRestore(cluster, directory, options);
      records.verify(shown.topics());
      // That can take hours, in which the cluster may have come into use.
      RestorePlan plan = RestorePlan.make(cluster, leaders, selection, options);
      if (!plan.text().hasSameChangesAs(shown.text())) {
        System.err.println("The plan has changed during the verification:");
        plan.text().print(false);
      }
      plan.metadata().restoreAclsAndConfigs(); // before there are records to protect
      prepare(plan, new TopicClaims(cluster, leaders));
      // First, so that a consumer that starts meanwhile waits at its offset.
      plan.groups().restore(false, e -> warn(String.valueOf(e.getMessage())));
      records.load(plan.topics());
      plan.groups().restore(true, e -> warn(String.valueOf(e.getMessage())));
      plan.metadata().restoreQuotas(); // last, since they may throttle this user
      Set<String> early =
          selection.isWhole() ? GroupRestore.activeAmong(cluster, plan.topics()) : Set.of();
      open(plan.topics());
      reportTopics(selection, plan);
      if (selection.isWhole()) {
        reportCluster(selection, plan, early);
      }
    }
  }

  private static void warn(String clause) {
    System.err.println(TextTable.escape("Warning: " + clause + "."));
  }

  private void prepare(RestorePlan plan, TopicClaims claims)
      throws CommandException, ClusterException, InterruptedException {
    for (TopicState topic : plan.topics()) {
      claims.claim(topic, options.replicasOf(topic.topic(), plan.brokers()));
    }
    List<TopicFacts> claimed =
        claims.await(
            plan.restored(),
            (topic, found) -> TopicClaims.restoreIdOf(found).equals(topic.restoreId()));
    Map<ConfigResource, List<AlterConfigOp>> changes = new HashMap<>();
    boolean hasMarks =
        ClusterFeatures.hasCurrentFormat(
            cluster.retries.call(
                "list the features",
                () -> cluster.admin.describeFeatures().featureMetadata().get()));
    for (int i = 0; i < claimed.size(); i++) {
      TopicState state = plan.topics().get(i);
      TopicFacts found = claimed.get(i);
      Map<String, String> configs =
          new HashMap<>(RestoredConfigs.beforeRecords(state, found.configs()));
      int mark = options.markOf(state.topic(), found.replicationFactor());
      // A chosen number also replaces the mark of an interrupted run.
      if (hasMarks && (mark != DefaultReplicaMarks.NONE || options.replicationFactor() != null)) {
        configs.put(DefaultReplicaMarks.REQUESTED, DefaultReplicaMarks.text(mark));
      }
      changes.put(state.topic().resource(), ClusterAccess.setting(configs));
      int wanted = options.replicasOf(state.topic(), Integer.MAX_VALUE);
      if (!hasMarks && found.replicationFactor() < wanted) {
        System.err.printf(
            "Warning: %s has the replication factor %d. With enough brokers, run 'tidemark topic set-replication-factor %d %s%s'.%n",
            found.name(), found.replicationFactor(), wanted, found.name(), options.connection());
      }
    }
    cluster.alter(changes);
  }

  /** Gives the topics their final configs, and lets producers in. */
  private void open(List<TopicState> topics) throws ClusterException, InterruptedException {
    Map<ConfigResource, List<AlterConfigOp>> changes = new HashMap<>();
    for (TopicState state : topics) {
      RestoredTopic topic = state.topic();
      SavedTopic saved = topic.saved();
      String slack = saved.configs().get(CommitConfig.SLACK);
      if (slack != null) {
        MetadataRestore.setIfValid(
            cluster,
            topic.resource(),
            Map.of(CommitConfig.SLACK, slack),
            false,
            OnlineRestore::warn);
      }
      List<AlterConfigOp> operations =
          new ArrayList<>(ClusterAccess.setting(RestoredConfigs.afterRecords(saved)));
      operations.add(RestoredConfigs.END_RESTORE);
      changes.put(topic.resource(), operations);
    }
    cluster.alter(changes);
  }

  private void reportTopics(Selection selection, RestorePlan plan) {
    for (RestoredTopic topic : plan.restored()) {
      System.out.printf(
          "Restored %s from %s: %s.%n",
          topic.name(),
          selection.originOf(topic.saved()),
          Phrases.megabytes((double) topic.saved().bytes()));
      for (String group : topic.groups()) {
        if (plan.groups().active().contains(group)) {
          System.err.println(
              TextTable.escape(
                  "Warning: the group %s has members, so it did not get its offsets. Stop them, and run: %s"
                      .formatted(group, options.offsetsCommand(topic, List.of(group)))));
        }
      }
    }
  }

  /** {@code early} are the groups that had members before the topics were opened. */
  private static void reportCluster(Selection selection, RestorePlan plan, Set<String> early) {
    var copies = plan.restored().stream().map(RestoredTopic::saved).toList();
    System.out.println("Restored the cluster: " + SavedTopic.summary(copies) + ".");
    List<String> omitted = new ArrayList<>(selection.generation().cluster().omitted());
    selection
        .topicsWithoutCopy()
        .forEach(one -> omitted.add("the topic " + one + ", which the backup could not read"));
    plan.leftOut()
        .forEach(one ->
            omitted.add("the topic " + one + ", since the cluster is in use; see --topic " + one));
    omitted.forEach(one -> System.out.println("Not restored: " + TextTable.escape(one) + "."));
    if (!early.isEmpty()) {
      warn(
          "%s had members during the restore. An application that loads its state from a topic, as Kafka Streams does, may have got only part of it"
              .formatted(String.join(", ", early)));
    }
    System.err.println(
        "Before you start the clients, delete the state directories of Kafka Streams applications, and any offsets or positions that are stored outside the cluster. They are newer than the backup.");
  }
}
