package dev.tidemark.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.CleanerConfig;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.jspecify.annotations.Nullable;

/**
 * Validates which configs and values may be set on a resource. Throws {@link RejectedException}.
 */
public final class ConfigRules {
  private final Map<String, String> properties;

  /** {@code properties} is the content of server.properties. */
  public ConfigRules(Map<String, String> properties) {
    this.properties = new TreeMap<>(properties);
  }

  /** Whether the broker config can be changed at runtime. */
  public static boolean isDynamicBrokerKey(String key) {
    return DynamicKeys.contains(key);
  }

  /** Validates a change of the resource's configs from {@code current} to {@code proposed}. */
  public void check(
      MetadataImage image,
      ConfigResource resource,
      Map<String, String> current,
      Map<String, @Nullable String> proposed) {
    switch (resource.type()) {
      case TOPIC -> checkTopic(image, resource.name(), withoutNulls(proposed));
      case BROKER -> checkBroker(image, resource.name(), current, withoutNulls(proposed));
      case GROUP -> checkGroup(resource.name(), withoutNulls(proposed));
      case CLIENT_METRICS -> checkClientMetrics(resource.name(), withoutNulls(proposed));
      default ->
          throw new RejectedException(
              Errors.INVALID_REQUEST,
              "Configs of %s cannot be altered here: only those of topics, brokers, groups and client metrics."
                  .formatted(resource.type()));
    }
  }

  private static Map<String, String> withoutNulls(Map<String, @Nullable String> proposed) {
    Map<String, String> values = new TreeMap<>();
    proposed.forEach((key, value) -> {
      if (value != null) {
        values.put(key, value);
      }
    });
    return values;
  }

  private static void checkTopic(MetadataImage image, String topic, Map<String, String> proposed) {
    if (topic.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, "Default topic resources are not allowed.");
    }
    if (!Topic.isValid(topic)) {
      throw new RejectedException(
          Errors.INVALID_TOPIC_EXCEPTION, "'" + topic + "' is not a valid topic name.");
    }
    if (image.topics().getTopic(topic) == null) {
      throw new RejectedException(
          Errors.UNKNOWN_TOPIC_OR_PARTITION, "There is no topic with the name '" + topic + "'.");
    }
    checkTopicValues(image, proposed);
  }

  /** Checks the values of a topic's own configs. */
  public static void checkTopicValues(MetadataImage image, Map<String, String> proposed) {
    TidemarkTopicKeys.check(image, proposed);
    Map<String, String> kafkaConfigs = new TreeMap<>(proposed);
    kafkaConfigs.keySet().removeIf(TidemarkTopicKeys::hasPrefix);
    try {
      LogConfig.validate(kafkaConfigs);
    } catch (ConfigException | InvalidConfigurationException e) {
      throw new RejectedException(Errors.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  private static void checkBroker(
      MetadataImage image, String name, Map<String, String> current, Map<String, String> proposed) {
    if (!name.isEmpty() && !isRegistered(image, name)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, "There is no broker " + name + "; specify a broker by its id.");
    }
    String minIsr = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;
    if (!name.isEmpty() && proposed.containsKey(minIsr)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          minIsr
              + " cannot be set on one broker: set it on the cluster (entity-default) or a topic.");
    }
    if (name.isEmpty() && current.containsKey(minIsr) && !proposed.containsKey(minIsr)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          minIsr + " cannot be removed from the cluster: set another value instead.");
    }
    if (proposed.containsKey(CordonedBrokers.KEY)) {
      CordonedBrokers.check(name, proposed.get(CordonedBrokers.KEY));
    }
    for (Map.Entry<String, String> config : proposed.entrySet()) {
      if (!config.getValue().equals(current.get(config.getKey()))) {
        MoveKeys.checkResource(name, config.getKey());
        BackupKeys.checkResource(name, config.getKey());
        RemoteKeys.checkResource(name, config.getKey());
        checkBrokerKey(image, config.getKey(), config.getValue());
      }
    }
  }

  /** Unknown keys are accepted, as in Kafka, where plugins may define them. They have no effect. */
  private static void checkBrokerKey(MetadataImage image, String key, String value) {
    if (TidemarkTopicKeys.CLUSTER_DEFAULTS.containsKey(key)) {
      ClusterFeatures.requireLevelOf(image, key);
    } else if (TidemarkTopicKeys.DEFINITIONS.names().contains(key)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG, key + " has no broker or cluster default: set it on a topic.");
    }
    ConfigKey dynamicOnly = DynamicOnlyKeys.find(key);
    ConfigKey definition = dynamicOnly == null ? BrokerKeys.find(key) : dynamicOnly;
    boolean fixed =
        definition == null
            ? DynamicKeys.isOfListenerOrSecurity(key) || isFixedDefault(key)
            : dynamicOnly == null && !DynamicKeys.contains(key);
    if (fixed && DynamicKeys.isOfUnsupportedFeature(key)) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          key
              + " cannot be set: plugins are not supported, and the keys of security and remote storage belong in server.properties. Key stores and trust stores are reloaded when their files change.");
    }
    if (fixed) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "%s cannot be changed while the broker runs: set it in server.properties and restart."
              .formatted(key));
    }
    if (definition == null) {
      return;
    }
    try {
      Object parsed = BrokerKeys.parse(definition, value);
      if (key.equals(CleanerConfig.LOG_CLEANER_THREADS_PROP) && Integer.valueOf(0).equals(parsed)) {
        throw new RejectedException(
            Errors.INVALID_REQUEST, key + " must be at least 1 while the broker runs.");
      }
    } catch (IllegalArgumentException e) {
      throw new RejectedException(Errors.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  private static boolean isRegistered(MetadataImage image, String name) {
    try {
      return image.cluster().broker(Integer.parseInt(name)) != null;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private void checkGroup(String group, Map<String, String> proposed) {
    if (group.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_REQUEST, "Default group resources are not allowed.");
    }
    try {
      GroupConfigs configs = GroupConfigs.of(properties);
      GroupConfig.validate(proposed, configs.coordinator(), configs.share());
    } catch (ConfigException | ApiException e) {
      throw new RejectedException(Errors.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  /** These configs are stored for compatibility with clients; the metrics are not collected. */
  private static void checkClientMetrics(String name, Map<String, String> proposed) {
    Properties properties = new Properties();
    properties.putAll(proposed);
    try {
      ClientMetricsConfigs.validate(name, properties);
    } catch (ConfigException | InvalidConfigurationException e) {
      throw new RejectedException(Errors.INVALID_CONFIG, String.valueOf(e.getMessage()));
    } catch (InvalidRequestException e) {
      throw new RejectedException(Errors.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  /** Whether the config is a list, which supports APPEND and SUBTRACT. */
  public boolean isList(ConfigResource.Type type, String key) {
    ConfigKey definition = find(type, key);
    return definition != null && definition.type == ConfigDef.Type.LIST;
  }

  /** Kafka's default for the key, as text; empty if it has none. */
  public String defaultOf(ConfigResource.Type type, String key) {
    ConfigKey definition = find(type, key);
    if (definition == null || !definition.hasDefault()) {
      return "";
    }
    String text = ConfigDef.convertToString(definition.defaultValue, definition.type);
    return text == null ? "" : text;
  }

  private static @Nullable ConfigKey find(ConfigResource.Type type, String key) {
    return switch (type) {
      case TOPIC -> LogConfig.configKeys().get(key);
      case GROUP -> GroupConfig.CONFIG_DEF.configKeys().get(key);
      case CLIENT_METRICS -> ClientMetricsConfigs.configDef().configKeys().get(key);
      default -> BrokerKeys.find(key);
    };
  }

  /** The elements of a list value. */
  public static List<String> split(String value) {
    List<String> parts = new ArrayList<>();
    for (String part : value.split(",", -1)) {
      if (!part.isBlank()) {
        parts.add(part.trim());
      }
    }
    return parts;
  }

  /** Tidemark's keys for the defaults that differ from Kafka's, which a node reads as it starts. */
  private static boolean isFixedDefault(String key) {
    return Stream.of(ShareDefaults.PREFIX, "tidemark.group.", "tidemark.http.read.")
        .anyMatch(key::startsWith);
  }
}
