package dev.tidemark.cli.backup.load;

import static dev.tidemark.log.common.LogConfig.RETENTION_TIME;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.TopicFacts;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.jspecify.annotations.Nullable;

/**
 * Has the cluster validate the creation or takeover of topics, and adds their changes to a plan.
 *
 * @param clusterConfigs those that the restore sets first, and which the topics then inherit
 */
record TopicChanges(
    ClusterAccess cluster,
    RestoreOptions options,
    Map<String, String> clusterConfigs,
    PlanText text) {
  void add(TopicState state, int replicas)
      throws CommandException, ClusterException, InterruptedException {
    RestoredTopic topic = state.topic();
    TopicFacts existing = state.existing();
    Map<String, String> effective;
    try {
      validateConfigs(state);
      effective = existing == null ? validateCreation(topic, replicas) : existing.configs();
      if (existing != null && existing.partitions() < topic.partitions().size()) {
        validateGrowth(topic);
      }
    } catch (ClusterException e) {
      throw TopicClaims.withName(e, topic);
    }
    String partitions = existing == null ? null : String.valueOf(existing.partitions());
    add("topic", topic.name(), "partitions", partitions, String.valueOf(topic.partitions().size()));
    if (existing == null) {
      add("topic", topic.name(), "replication factor", null, String.valueOf(replicas));
    }
    String size = Phrases.megabytes((double) topic.saved().bytes());
    add("topic", topic.name(), "records", state.isPartlyLoaded() ? "some" : null, size);
    SortedMap<String, String> configs = finalConfigs(state, effective);
    String time = configs.getOrDefault(RETENTION_TIME, effective.getOrDefault(RETENTION_TIME, ""));
    if (!time.strip().equals(LogConfig.BY_ARRIVAL)
        && RestoredConfigs.hasExpiredTimestamps(topic.saved(), System.currentTimeMillis())) {
      text.warn(
          "%s has records whose timestamps are past its retention.ms. Unless the cluster runs release 0.5.0 or later and the topic has %s=%s, they are deleted when the restore ends."
              .formatted(topic.name(), RETENTION_TIME, LogConfig.BY_ARRIVAL));
    }
    for (var config : configs.entrySet()) {
      String old = existing == null ? null : existing.configs().get(config.getKey());
      add("config", "topic " + topic.name(), config.getKey(), old, config.getValue());
    }
  }

  private void add(String kind, String resource, String key, @Nullable String old, String value) {
    if (!value.equals(old)) {
      text.add(new Change(kind, resource, key, old, value));
    }
  }

  /** Every restore ends by changing the topic's configs, also if it creates the topic. */
  private void validateConfigs(TopicState state) throws ClusterException, InterruptedException {
    boolean isTakeover = state.existing() != null && !state.isUnfinished();
    List<AlterConfigOp> operations =
        isTakeover
            ? ClusterAccess.setting(RestoredConfigs.initial(state.topic()))
            : List.of(RestoredConfigs.END_RESTORE);
    Map<ConfigResource, Collection<AlterConfigOp>> request =
        Map.of(state.topic().resource(), operations);
    var validation = new AlterConfigsOptions().validateOnly(true);
    cluster.retries.call(
        "change the configs of " + state.name(),
        () -> {
          try {
            return cluster.admin.incrementalAlterConfigs(request, validation).all().get();
          } catch (ExecutionException e) {
            if (Errors.forException(e) == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
              return false; // which a broker says only to a user who has the permission
            }
            throw e;
          }
        });
  }

  /** Returns the effective configs that the topic would have. */
  private Map<String, String> validateCreation(RestoredTopic topic, int replicas)
      throws ClusterException, InterruptedException {
    var validation = new CreateTopicsOptions().validateOnly(true);
    List<NewTopic> request = List.of(TopicClaims.newTopic(topic, replicas));
    Map<String, String> effective = new HashMap<>();
    cluster
        .retries
        .call(
            "create " + topic.name(),
            () -> cluster.admin.createTopics(request, validation).config(topic.name()).get())
        .entries()
        .forEach(one -> effective.put(one.name(), one.value()));
    return effective;
  }

  private void validateGrowth(RestoredTopic topic) throws ClusterException, InterruptedException {
    var growth = Map.of(topic.name(), NewPartitions.increaseTo(topic.partitions().size()));
    var validation = new CreatePartitionsOptions().validateOnly(true);
    cluster.retries.call(
        "add partitions to " + topic.name(),
        () -> cluster.admin.createPartitions(growth, validation).all().get());
  }

  /** The configs that the restore will have set when it ends. */
  private SortedMap<String, String> finalConfigs(TopicState state, Map<String, String> effective) {
    SavedTopic saved = state.topic().saved();
    SortedMap<String, String> configs =
        new TreeMap<>(state.isUnfinished() ? Map.of() : saved.configs());
    configs.remove(RestoreField.CONFIG);
    Map<String, String> inherited = new HashMap<>(effective);
    for (String key : saved.defaults().keySet()) {
      String value = clusterConfigs.get(ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.get(key));
      if (value != null && !state.existsAnd(found -> found.explicitKeys().contains(key))) {
        inherited.put(key, value);
      }
    }
    configs.putAll(RestoredConfigs.beforeRecords(state, inherited));
    configs.putAll(RestoredConfigs.afterRecords(saved));
    String slack = saved.configs().get(CommitConfig.SLACK);
    if (slack != null) {
      configs.put(CommitConfig.SLACK, slack);
    }
    return configs;
  }
}
