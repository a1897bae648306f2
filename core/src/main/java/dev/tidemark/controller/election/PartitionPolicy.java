package dev.tidemark.controller.election;

import dev.tidemark.metadata.EffectiveConfigs;
import java.util.List;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;

/** Reads the configs and features that govern elections. */
public final class PartitionPolicy {
  private static final short OFF = 0;

  private final EffectiveConfigs configs;

  public PartitionPolicy(EffectiveConfigs configs) {
    this.configs = configs;
  }

  public EffectiveConfigs configs() {
    return configs;
  }

  /** min.insync.replicas of a topic, before it is capped by the number of replicas; at least 1. */
  public int minInsyncReplicas(MetadataImage image, String topic) {
    String value = find(image, topic, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1");
    return Math.max(1, Integer.parseInt(value));
  }

  /** Whether a replica that may lack records can be elected if no other is available. */
  boolean allowsUncleanElection(MetadataImage image, String topic) {
    String value = find(image, topic, TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false");
    return Boolean.parseBoolean(value);
  }

  /** Whether the cluster keeps eligible leader replicas (KIP-966). */
  public static boolean isElrEnabled(MetadataImage image) {
    return image
            .features()
            .finalizedVersions()
            .getOrDefault(EligibleLeaderReplicasVersion.FEATURE_NAME, OFF)
        > OFF;
  }

  private String find(MetadataImage image, String topic, String key, String defaultValue) {
    List<EffectiveConfigs.Level> levels = configs.ofTopic(image, topic, key);
    return levels.isEmpty() ? defaultValue : levels.get(0).value();
  }
}
