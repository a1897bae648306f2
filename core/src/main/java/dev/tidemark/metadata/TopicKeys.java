package dev.tidemark.metadata;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Every topic config of Kafka 4.4 and Tidemark, with its type, range, default and documentation.
 */
public final class TopicKeys {
  private static final Map<String, ConfigKey> KEYS = new TreeMap<>(LogConfig.configKeys());

  private TopicKeys() {}

  /**
   * The keys to report for a topic, sorted: all public keys, and the internal keys that are set on
   * the topic.
   */
  public static Map<String, ConfigKey> reported(MetadataImage image, Set<String> setOnTopic) {
    Map<String, ConfigKey> keys = new TreeMap<>(KEYS);
    if (ClusterFeatures.hasReadContracts(image)) {
      keys.putAll(TidemarkTopicKeys.DEFINITIONS.configKeys());
    }
    keys.values().removeIf(key -> key.internalConfig && !setOnTopic.contains(key.name));
    return keys;
  }
}
