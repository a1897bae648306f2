package dev.tidemark.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a config's effective value. In order of precedence: the topic's override, the broker's
 * dynamic config, the cluster's dynamic default, server.properties, and Kafka's default (which is
 * not looked up here).
 */
public final class EffectiveConfigs {
  private final String brokerName;
  private final Map<String, String> properties;

  /** {@code properties} is the content of server.properties. */
  public EffectiveConfigs(int nodeId, Map<String, String> properties) {
    this.brokerName = Integer.toString(nodeId);
    this.properties = new TreeMap<>(properties);
  }

  /**
   * A value from one config source.
   *
   * @param name the key under which it is set, which may be a synonym
   * @param value trimmed, and converted to the unit of the requested key
   * @param text the value as it is set, in the unit of {@code name}
   */
  public record Level(String name, String value, String text, ConfigSource source) {
    public Level(String name, String value, ConfigSource source) {
      this(name, value.trim(), value, source);
    }
  }

  /**
   * All values of a topic config, the effective one first. A null {@code topic} skips topic
   * overrides.
   */
  public List<Level> ofTopic(MetadataImage image, @Nullable String topic, String key) {
    List<Level> levels = new ArrayList<>();
    if (topic != null) {
      String own = find(image, ConfigResource.Type.TOPIC, topic, key);
      if (own != null) {
        levels.add(new Level(key, own, ConfigSource.TOPIC_CONFIG));
      }
      String builtIn = builtInOverrides(topic).get(key);
      if (builtIn != null) {
        levels.add(new Level(key, builtIn, ConfigSource.DEFAULT_CONFIG));
      }
    }
    List<ConfigSynonym> synonyms = ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.get(key);
    if (synonyms == null) {
      if (TidemarkTopicKeys.CLUSTER_DEFAULTS.containsKey(key)) {
        levels.addAll(ofBroker(image, key));
      }
      return levels;
    }
    for (ConfigSource source : SOURCES) {
      for (ConfigSynonym synonym : synonyms) {
        String value = brokerValue(image, source, synonym.name());
        if (value != null) {
          levels.add(
              new Level(synonym.name(), synonym.converter().apply(value.trim()), value, source));
        }
      }
    }
    return levels;
  }

  /**
   * The defaults of one topic that take precedence over the brokers' configs. They are not stored,
   * so they also apply to a topic that an earlier release created.
   *
   * <p>The transaction log syncs even if the brokers opt out, because partitions act on its
   * records: a coordinator that lost them would hand out used epochs again, and never end the
   * transactions that it forgot.
   */
  static Map<String, String> builtInOverrides(String topic) {
    return topic.equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
        ? Collections.singletonMap(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, "1")
        : Map.of();
  }

  /** All values of a broker config, the effective one first. */
  public List<Level> ofBroker(MetadataImage image, String key) {
    return ofBroker(image, List.of(key));
  }

  /** All values of several synonyms, ordered by source precedence and then as in {@code keys}. */
  public List<Level> ofBroker(MetadataImage image, List<String> keys) {
    List<Level> levels = new ArrayList<>();
    for (ConfigSource source : SOURCES) {
      for (String key : keys) {
        String value = brokerValue(image, source, key);
        if (value != null) {
          levels.add(new Level(key, value, source));
        }
      }
    }
    return levels;
  }

  /** The sources of broker configs, in order of precedence. */
  private static final List<ConfigSource> SOURCES =
      List.of(
          ConfigSource.DYNAMIC_BROKER_CONFIG,
          ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
          ConfigSource.STATIC_BROKER_CONFIG);

  private @Nullable String brokerValue(MetadataImage image, ConfigSource source, String key) {
    return switch (source) {
      case DYNAMIC_BROKER_CONFIG -> find(image, ConfigResource.Type.BROKER, brokerName, key);
      case DYNAMIC_DEFAULT_BROKER_CONFIG -> find(image, ConfigResource.Type.BROKER, "", key);
      default -> properties.get(key);
    };
  }

  private static @Nullable String find(
      MetadataImage image, ConfigResource.Type type, String name, String key) {
    ConfigurationImage configs = image.configs().resourceData().get(new ConfigResource(type, name));
    return configs == null ? null : configs.data().get(key);
  }
}
