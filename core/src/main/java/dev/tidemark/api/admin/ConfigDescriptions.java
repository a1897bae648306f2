package dev.tidemark.api.admin;

import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.DynamicOnlyKeys;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.EffectiveConfigs.Level;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.metadata.ShareDefaults;
import dev.tidemark.metadata.TopicKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.jspecify.annotations.Nullable;

/** Describes the configs of a resource for DescribeConfigs. Throws Kafka's exceptions. */
public final class ConfigDescriptions {
  private final MetadataView view;
  private final EffectiveConfigs effective;
  private final int nodeId;
  private final LoggerConfigs loggers;
  private final Map<String, String> staticConfigs;

  public ConfigDescriptions(BrokerConfig config, MetadataView view, LoggerConfigs loggers) {
    this.view = view;
    this.loggers = loggers;
    this.staticConfigs = config.texts();
    this.nodeId = config.nodeId();
    this.effective = new EffectiveConfigs(nodeId, withBrokerId(config));
  }

  /** Adds {@code broker.id}, which defaults to the node id. */
  private static Map<String, String> withBrokerId(BrokerConfig config) {
    Map<String, String> texts = new TreeMap<>(config.texts());
    texts.putIfAbsent(SupportedConfigs.BROKER_ID.name(), Integer.toString(config.nodeId()));
    return texts;
  }

  /** The optional parts of a description that the request asks for. */
  record Detail(boolean synonyms, boolean documentation) {}

  List<DescribeConfigsResourceResult> describe(ConfigResource resource, Detail detail) {
    return switch (resource.type()) {
      case TOPIC -> topic(resource.name(), detail);
      case BROKER -> broker(resource.name(), detail);
      case GROUP -> group(resource.name(), detail);
      case CLIENT_METRICS -> clientMetrics(resource.name(), detail);
      case BROKER_LOGGER -> loggers.describe(resource.name());
      default -> throw new InvalidRequestException("Unsupported resource type: " + resource.type());
    };
  }

  private List<DescribeConfigsResourceResult> topic(String topic, Detail detail) {
    if (!Topic.isValid(topic)) {
      throw new InvalidTopicException("'" + topic + "' is not a valid topic name");
    }
    if (view.image().topics().getTopic(topic) == null) {
      throw new UnknownTopicOrPartitionException("There is no topic with the name " + topic);
    }
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    for (ConfigKey key :
        TopicKeys.reported(view.image(), dynamic(ConfigResource.Type.TOPIC, topic).keySet())
            .values()) {
      List<Level> levels = new ArrayList<>(effective.ofTopic(view.image(), topic, key.name));
      Level byDefault = topicDefault(key);
      if (byDefault != null) {
        levels.add(byDefault);
      }
      String fallback = ConfigDescription.defaultOf(key);
      all.add(new ConfigDescription(key, levels, fallback, false).describe(detail));
    }
    TopicImage found = view.image().topics().getTopic(topic);
    ReplicaTargets.described(view.image(), found, staticConfigs)
        .ifPresent(target ->
            all.add(
                new ConfigDescription(
                        DefaultReplicaMarks.TARGET_KEY, List.of(), String.valueOf(target), true)
                    .describe(detail)));
    if (DefaultReplicaMarks.of(view.image(), found.id()) == DefaultReplicaMarks.DEFAULT) {
      all.add(
          new ConfigDescription(DefaultReplicaMarks.REPORTED_KEY, List.of(), "true", true)
              .describe(detail));
    }
    return all;
  }

  /**
   * Returns the default of a topic config. It is reported under the name of the first broker
   * synonym that has a default, in that synonym's unit.
   */
  private static @Nullable Level topicDefault(ConfigKey key) {
    String value = ConfigDescription.defaultOf(key);
    if (value == null) {
      return null;
    }
    List<ConfigSynonym> synonyms =
        ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.getOrDefault(key.name, List.of());
    for (ConfigSynonym synonym : synonyms) {
      ConfigKey broker = BrokerKeys.find(synonym.name());
      String text = broker == null ? null : brokerDefault(broker);
      if (text != null) {
        return new Level(synonym.name(), value, text, ConfigSource.DEFAULT_CONFIG);
      }
    }
    return null;
  }

  private List<DescribeConfigsResourceResult> broker(String name, Detail detail) {
    checkBroker(name);
    return name.isEmpty() ? clusterDefaults(detail) : ownBroker(detail);
  }

  private void checkBroker(String name) {
    if (!name.isEmpty() && !name.equals(Integer.toString(nodeId))) {
      throw new InvalidRequestException(
          "Unexpected broker id, expected %d or empty string, but received %s"
              .formatted(nodeId, name));
    }
  }

  private List<DescribeConfigsResourceResult> clusterDefaults(Detail detail) {
    Map<String, String> set = new TreeMap<>(dynamic(ConfigResource.Type.BROKER, ""));
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    set.forEach((name, value) -> {
      ConfigKey dynamicOnly = DynamicOnlyKeys.find(name);
      ConfigKey key = dynamicOnly == null ? BrokerKeys.find(name) : dynamicOnly;
      Level level = new Level(name, value, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);
      if (key != null) {
        all.add(new ConfigDescription(key, List.of(level), false).describe(detail));
      } else {
        all.add(ConfigDescription.ofUnknownKey(name, List.of(level), detail));
      }
    });
    return all;
  }

  private List<DescribeConfigsResourceResult> ownBroker(Detail detail) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    for (ConfigKey key : BrokerKeys.keys().values()) {
      if (key.internalConfig && effective.ofBroker(view.image(), key.name).isEmpty()) {
        continue;
      }
      List<Level> levels = brokerLevels(key);
      boolean readOnly = !ConfigRules.isDynamicBrokerKey(key.name);
      all.add(new ConfigDescription(key, levels, readOnly).describe(detail));
    }
    for (ConfigKey key : DynamicOnlyKeys.keys().values()) {
      List<Level> levels = effective.ofBroker(view.image(), key.name);
      if (!levels.isEmpty()) {
        all.add(new ConfigDescription(key, levels, false).describe(detail));
      }
    }
    all.add(
        ownKey(
                SupportedConfigs.TIDEMARK_LEADER_LEASE,
                "Whether leaders serve only under a lease from the controller.")
            .describe(detail));
    ConfigDefinition<String> linkDir = SupportedConfigs.TIDEMARK_LINK_CONFIG_DIR;
    if (!effective.ofBroker(view.image(), linkDir.name()).isEmpty()) {
      all.add(ownKey(linkDir, "The directory with the files of links.").describe(detail));
    }
    ConfigDefinition<Boolean> oneMachine = SupportedConfigs.TIDEMARK_SINGLE_MACHINE;
    if (staticConfigs.containsKey(oneMachine.name())) {
      all.add(ownKey(oneMachine, "Whether all nodes share one machine.").describe(detail));
    }
    ConfigDefinition<Boolean> everyone = AuthorizerConfigs.ALLOW_EVERYONE;
    if (staticConfigs.containsKey(everyone.name())) {
      all.add(
          ownKey(everyone, "Whether everyone may use a resource without ACLs.").describe(detail));
    }
    Set<String> unknown = new TreeSet<>(dynamic(ConfigResource.Type.BROKER, "").keySet());
    unknown.addAll(dynamic(ConfigResource.Type.BROKER, Integer.toString(nodeId)).keySet());
    all.forEach(known -> unknown.remove(known.name()));
    for (String name : unknown) {
      all.add(ConfigDescription.ofUnknownKey(name, effective.ofBroker(view.image(), name), detail));
    }
    return all;
  }

  /**
   * Returns the values of a broker config from each source. As in Kafka, the list starts at the
   * first value set under the key's own name, omitting any synonym in another unit that takes
   * precedence.
   */
  private List<Level> brokerLevels(ConfigKey key) {
    List<String> synonyms = DynamicBrokerConfig.brokerConfigSynonyms(key.name, false);
    List<Level> levels = new ArrayList<>(effective.ofBroker(view.image(), synonyms));
    for (String synonym : synonyms) {
      ConfigKey definition = BrokerKeys.find(synonym);
      String value = definition == null ? null : brokerDefault(definition);
      if (value != null) {
        levels.add(new Level(synonym, value, ConfigSource.DEFAULT_CONFIG));
      }
    }
    while (!levels.isEmpty() && !levels.get(0).name().equals(key.name)) {
      levels.remove(0);
    }
    return levels;
  }

  /** Returns Tidemark's default for a supported key, and Kafka's for any other. */
  private static @Nullable String brokerDefault(ConfigKey key) {
    ConfigDefinition<?> supported = SupportedConfigs.find(key.name);
    if (supported == null || !key.hasDefault()) {
      return ConfigDescription.defaultOf(key);
    }
    Object value = supported.defaultValue();
    return value instanceof List<?> list
        ? String.join(",", list.stream().map(String::valueOf).toList())
        : value == null ? null : ConfigDef.convertToString(value, key.type);
  }

  /** Describes a config that Kafka does not define for brokers, and that a command reads. */
  private ConfigDescription ownKey(ConfigDefinition<?> config, String documentation) {
    String name = config.name();
    String byDefault = String.valueOf(config.defaultValue());
    ConfigKey key =
        new ConfigDef()
            .define(
                name, ConfigDef.Type.STRING, byDefault, ConfigDef.Importance.MEDIUM, documentation)
            .configKeys()
            .values()
            .iterator()
            .next();
    String given = staticConfigs.get(name);
    return new ConfigDescription(
        key,
        List.of(
            given == null
                ? new Level(name, byDefault, ConfigSource.DEFAULT_CONFIG)
                : new Level(name, given, ConfigSource.STATIC_BROKER_CONFIG)),
        true);
  }

  private List<DescribeConfigsResourceResult> group(String group, Detail detail) {
    if (group.isEmpty()) {
      throw new InvalidRequestException("Group name must not be empty");
    }
    Map<String, String> own = dynamic(ConfigResource.Type.GROUP, group);
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    for (ConfigKey key : new TreeMap<>(GroupConfig.CONFIG_DEF.configKeys()).values()) {
      if (GroupConfig.isInternal(key.name) && !own.containsKey(key.name)) {
        continue;
      }
      List<Level> levels = new ArrayList<>();
      String value = own.get(key.name);
      if (value != null) {
        levels.add(new Level(key.name, value, ConfigSource.GROUP_CONFIG));
      }
      GroupConfig.brokerSynonym(key.name)
          .ifPresent(synonym -> levels.addAll(effective.ofBroker(view.image(), synonym)));
      String defaultValue = groupDefault(key);
      String synonym = GroupConfig.brokerSynonym(key.name).orElse(key.name);
      if (defaultValue != null) {
        levels.add(new Level(synonym, defaultValue, ConfigSource.DEFAULT_CONFIG));
      }
      all.add(new ConfigDescription(key, levels, defaultValue, false).describe(detail));
    }
    return all;
  }

  private @Nullable String groupDefault(ConfigKey key) {
    String ours = ShareDefaults.of(staticConfigs).groupConfigs().get(key.name);
    if (ours != null) {
      return ours;
    }
    ConfigKey broker = GroupConfig.brokerSynonym(key.name).map(BrokerKeys::find).orElse(null);
    return broker == null ? ConfigDescription.defaultOf(key) : brokerDefault(broker);
  }

  private List<DescribeConfigsResourceResult> clientMetrics(String name, Detail detail) {
    if (name.isEmpty()) {
      throw new InvalidRequestException("Client metrics subscription name must not be empty");
    }
    Map<String, String> own = dynamic(ConfigResource.Type.CLIENT_METRICS, name);
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    for (ConfigKey key : new TreeMap<>(ClientMetricsConfigs.configDef().configKeys()).values()) {
      List<Level> levels = new ArrayList<>();
      String value = own.get(key.name);
      if (value != null) {
        levels.add(new Level(key.name, value, ConfigSource.CLIENT_METRICS_CONFIG));
      }
      String defaultValue = ConfigDescription.defaultOf(key);
      all.add(new ConfigDescription(key, levels, defaultValue, false).describe(detail));
    }
    return all;
  }

  private Map<String, String> dynamic(ConfigResource.Type type, String name) {
    return view.image().configs().configMapForResource(new ConfigResource(type, name));
  }
}
