package dev.tidemark.share;

import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** Kafka's checks of a dead-letter queue (KIP-1191). */
public final class DeadLetterRules {
  public static final String ENABLE = TopicConfig.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE_CONFIG;

  private DeadLetterRules() {}

  /**
   * Returns why a topic cannot be used, with the remedy, or null if it can.
   *
   * @param topicConfigs null if the topic does not exist
   * @param brokerConfig returns a key's value, or null if it is not set
   */
  public static @Nullable String problemWith(
      String topic,
      @Nullable Map<String, String> topicConfigs,
      Function<String, @Nullable String> brokerConfig) {
    String prefix =
        Objects.requireNonNullElse(
            brokerConfig.apply("errors.deadletterqueue.topic.name.prefix"), "dlq.");
    if (topic.startsWith("__") || !Topic.isValid(topic)) {
      return "the name is not valid. Change the group's errors.deadletterqueue.topic.name";
    }
    if (!topic.startsWith(prefix)) {
      return "the name must start with '%s' (errors.deadletterqueue.topic.name.prefix)"
          .formatted(prefix);
    }
    if (topicConfigs == null) {
      return Boolean.parseBoolean(
              brokerConfig.apply("errors.deadletterqueue.auto.create.topics.enable"))
          ? null
          : "the topic does not exist. Create it with " + ENABLE + "=true";
    }
    return Boolean.parseBoolean(topicConfigs.getOrDefault(ENABLE, "").trim())
        ? null
        : "the topic needs " + ENABLE + "=true";
  }
}
