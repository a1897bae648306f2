package dev.tidemark.server.declared;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.metadata.TidemarkTopicKeys;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topic.
 *
 * @param partitions null for the broker's default, or whatever an existing topic has
 * @param replicationFactor likewise
 * @param configs the configs that are set on the topic itself
 * @param awaitedReplicas the file's replication factor if that was lowered for lack of brokers, or
 *     else {@link DefaultReplicaMarks#NONE}
 */
public record DeclaredTopic(
    @Nullable Integer partitions,
    @Nullable Integer replicationFactor,
    Map<String, String> configs,
    int awaitedReplicas) {
  public DeclaredTopic(
      @Nullable Integer partitions,
      @Nullable Integer replicationFactor,
      Map<String, String> configs) {
    this(partitions, replicationFactor, configs, DefaultReplicaMarks.NONE);
  }

  /** Whether a link, a move, a restore or the controller sets this config, and never a file. */
  static boolean isManagedConfig(String key) {
    return TidemarkTopicKeys.isGuarded(key)
        || key.equals(SchemasTopic.MANAGED)
        || key.equals(CommitConfig.DRAINING)
        || key.equals(DefaultReplicaMarks.REPORTED)
        || key.equals(DefaultReplicaMarks.TARGET)
        || key.equals(DefaultReplicaMarks.REQUESTED)
        || key.endsWith(".replication.throttled.replicas");
  }

  DeclaredTopic fittedTo(int brokers) {
    if (replicationFactor == null || replicationFactor <= brokers) {
      return this;
    }
    Map<String, String> fitted = new LinkedHashMap<>(configs);
    fitted.remove(CommitConfig.SLACK); // it needs the replicas that are missing
    return new DeclaredTopic(partitions, brokers, fitted, replicationFactor);
  }
}
