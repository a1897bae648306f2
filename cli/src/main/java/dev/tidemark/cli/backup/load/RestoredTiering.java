package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;

/** Decides whether the copy of a tiered topic is tiered again. The backup has all its records. */
record RestoredTiering(ClusterAccess cluster, PlanText text) {
  private static final String ENABLE = TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;
  private static final List<String> LOCAL_LIMITS =
      List.of(
          TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG, TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG);

  /** The saved tiering configs; none unless the topic is tiered. */
  static Map<String, String> configsOf(SavedTopic saved) {
    Map<String, String> configs = new TreeMap<>();
    if (isSet(saved, ENABLE)) {
      configs.putAll(saved.configs());
      configs.keySet().removeIf(key -> !key.startsWith("remote.") && !LOCAL_LIMITS.contains(key));
    }
    return configs;
  }

  private static boolean isSet(SavedTopic saved, String key) {
    return Boolean.parseBoolean(saved.configs().getOrDefault(key, "").strip());
  }

  /** Returns the topic without the configs that this cluster would reject. */
  TopicState fit(TopicState state) throws ClusterException, InterruptedException {
    SavedTopic saved = state.topic().saved();
    if (!isSet(saved, ENABLE)) {
      return state;
    }
    Optional<String> obstacle =
        cluster.retries.call("enable tiered storage for " + state.name(), () -> obstacle(state));
    if (obstacle.isPresent()) {
      text.warn(
          "%s is restored without tiered storage, so each replica takes all %s. %s"
              .formatted(state.name(), Phrases.megabytes((double) saved.bytes()), obstacle.get()));
      return without(state, configsOf(saved).keySet());
    }
    return state;
  }

  /** Asks the controller, since reading the cluster's bucket would need a further permission. */
  private Optional<String> obstacle(TopicState state)
      throws ExecutionException, InterruptedException {
    Map<String, String> tiered =
        Map.of(
            ENABLE,
            "true",
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_DELETE,
            TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG,
            "-2",
            TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG,
            "-2");
    try {
      if (state.existing() == null) {
        var topic = new NewTopic(state.name(), 1, (short) 1).configs(tiered);
        cluster
            .admin
            .createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true))
            .all()
            .get();
      } else {
        cluster
            .admin
            .incrementalAlterConfigs(
                Map.of(state.topic().resource(), ClusterAccess.setting(tiered)),
                new AlterConfigsOptions().validateOnly(true))
            .all()
            .get();
      }
      return Optional.empty();
    } catch (ExecutionException e) {
      if (Errors.forException(e) == Errors.INVALID_CONFIG) {
        return Optional.of(FailureText.clause(e));
      }
      throw e;
    }
  }

  private static TopicState without(TopicState state, Collection<String> keys) {
    RestoredTopic topic = state.topic();
    return new TopicState(
        new RestoredTopic(topic.saved().withoutConfigs(keys), topic.name(), topic.restoreId()),
        state.existing(),
        state.endOffsets());
  }
}
