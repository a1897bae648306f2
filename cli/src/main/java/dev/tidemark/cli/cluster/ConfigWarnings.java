package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.DynamicOnlyKeys;
import dev.tidemark.metadata.EffectiveTopicConfig;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.share.DeadLetterRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/** Warns about configs that the broker accepted but that will not have the expected effect. */
public final class ConfigWarnings {
  private ConfigWarnings() {}

  public static List<String> ofTopic(Map<String, String> configs, int replicas) {
    List<String> warnings = new ArrayList<>();
    configs.keySet().stream()
        .filter(
            key -> !EffectiveTopicConfig.keys().contains(key) && !TidemarkTopicKeys.hasPrefix(key))
        .filter(key -> !key.endsWith(".replication.throttled.replicas"))
        .filter(key -> !key.equals(TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG))
        .forEach(key -> warnings.add(noEffect(key)));
    addMinIsr(configs, replicas, "the topic's replication factor", warnings);
    addShortRetention(configs, TopicConfig.RETENTION_MS_CONFIG, warnings);
    return warnings;
  }

  /** For a change to an existing topic. Says nothing if the user may not describe its configs. */
  public static List<String> ofRetention(Admin admin, String topic, Map<String, String> changed)
      throws InterruptedException {
    if (!changed.containsKey(TopicConfig.RETENTION_BYTES_CONFIG)
        && !changed.containsKey(TopicConfig.SEGMENT_BYTES_CONFIG)) {
      return List.of();
    }
    try {
      Map<String, String> configs =
          new HashMap<>(describe(admin, ConfigResource.Type.TOPIC, topic));
      configs.putAll(changed); // the broker that was asked may not have applied them yet
      return ofRetention(key -> configs.getOrDefault(key, "-1"));
    } catch (CommandException e) {
      return List.of();
    }
  }

  /** {@code effective} returns the value of a topic's config. */
  public static List<String> ofRetention(UnaryOperator<String> effective) {
    long retentionBytes =
        Long.parseLong(effective.apply(TopicConfig.RETENTION_BYTES_CONFIG).strip());
    long segmentBytes = Long.parseLong(effective.apply(TopicConfig.SEGMENT_BYTES_CONFIG).strip());
    return retentionBytes <= 0 || retentionBytes >= segmentBytes
        ? List.of()
        : List.of(
            "Warning: retention.bytes=%s is below segment.bytes=%s. Only whole segments are deleted, so a partition still grows to that size. Lower segment.bytes too; it applies from the next write."
                .formatted(retentionBytes, segmentBytes));
  }

  public static List<String> ofBrokers(Map<String, String> configs, int brokers) {
    List<String> warnings = new ArrayList<>();
    configs.keySet().stream()
        .filter(key -> SupportedConfigs.find(key) == null && DynamicOnlyKeys.find(key) == null)
        .filter(key -> !BrokerKeys.isForGroups(key) && !key.equals(CordonedBrokers.KEY))
        .forEach(key -> warnings.add(noEffect(key)));
    addMinIsr(configs, brokers, "the number of running brokers", warnings);
    addShortRetention(configs, "log.retention.ms", warnings);
    return warnings;
  }

  /** Says nothing if the user may not describe what the check needs. */
  public static List<String> ofDeadLetterQueue(Admin admin, String topic)
      throws InterruptedException {
    try {
      Map<String, String> broker =
          describe(
              admin, ConfigResource.Type.BROKER, Brokers.ids(admin).iterator().next().toString());
      boolean exists = AdminCommand.await(admin.listTopics().names()).contains(topic);
      String problem =
          DeadLetterRules.problemWith(
              topic,
              exists ? describe(admin, ConfigResource.Type.TOPIC, topic) : null,
              broker::get);
      return problem == null
          ? List.of()
          : List.of(
              "Warning: dead letters for %s cannot be written: %s.".formatted(topic, problem));
    } catch (CommandException e) {
      return List.of();
    }
  }

  private static Map<String, String> describe(Admin admin, ConfigResource.Type type, String name)
      throws CommandException, InterruptedException {
    return AdminCommand.await(admin.describeConfigs(List.of(new ConfigResource(type, name))).all())
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .filter(entry -> entry.value() != null)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  /**
   * Such a number is more likely meant as days or hours. 0 and 1 are the usual ways to empty a
   * topic.
   */
  private static void addShortRetention(
      Map<String, String> configs, String key, List<String> warnings) {
    if (configs.getOrDefault(key, "").strip().matches("[2-9]|[1-9][0-9]{1,2}")) {
      warnings.add(
          "Warning: %s is in milliseconds, so the next retention check deletes all records. A day is 86400000."
              .formatted(key));
    }
  }

  private static String noEffect(String key) {
    return "Warning: " + key + " is stored, but has no effect in Tidemark.";
  }

  private static void addMinIsr(
      Map<String, String> configs, int limit, String limitName, List<String> warnings) {
    String value = configs.getOrDefault(CommitRule.MIN_ISR, "1").strip();
    if (Integer.parseInt(value) > limit) {
      warnings.add(
          "Warning: %s=%s is above %s, %d. It is capped at a partition's replicas, so acks=all fails as soon as one of them is out of sync."
              .formatted(CommitRule.MIN_ISR, value, limitName, limit));
    }
  }
}
