package dev.tidemark.metadata;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Every topic config of Kafka 4.4 and Tidemark, with its type, range, default and documentation.
 */
public final class TopicKeys {
  private static final Map<String, ConfigKey> KEYS = define();

  private TopicKeys() {}

  private static Map<String, ConfigKey> define() {
    Map<String, ConfigKey> keys = new TreeMap<>(LogConfig.configKeys());
    keys.putAll(
        new ConfigDef()
            .define(
                TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG,
                ConfigDef.Type.LONG,
                EffectiveTopicConfig.defaults().log().flushMessages(),
                ConfigDef.Range.atLeast(1),
                ConfigDef.Importance.MEDIUM,
                "With 1, each record is synced before it is acknowledged. With a higher value, a partition is synced in the background after that many records, and a power loss of all replicas can lose acknowledged ones.")
            .configKeys());
    return keys;
  }

  /**
   * The keys to report for a topic, sorted: all public keys, and the internal keys that are set on
   * the topic.
   */
  public static Map<String, ConfigKey> reported(MetadataImage image, Set<String> setOnTopic) {
    Map<String, ConfigKey> keys = new TreeMap<>(KEYS);
    if (ClusterFeatures.hasReadContracts(image)) {
      keys.putAll(TidemarkTopicKeys.DEFINITIONS.configKeys());
    }
    if (!ClusterFeatures.hasCurrentFormat(image)) {
      keys.keySet()
          .removeIf(key -> ClusterFeatures.levelOf(key) == ClusterFeatures.CURRENT_FORMAT_LEVEL);
    }
    keys.values().removeIf(key -> key.internalConfig && !setOnTopic.contains(key.name));
    return keys;
  }
}
