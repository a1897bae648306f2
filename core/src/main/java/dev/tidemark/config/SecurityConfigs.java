package dev.tidemark.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's security configs, none of which Tidemark implements. A config that would make Kafka
 * restrict access stops the start, because ignoring it would leave the broker open.
 */
final class SecurityConfigs {

  /** Keys that do nothing in Kafka either without a secured listener or an authorizer. */
  private static final List<String> DETAIL_PREFIXES =
      List.of(
          "ssl.",
          "sasl.",
          "delegation.token.",
          "security.providers",
          "connections.max.reauth.ms",
          "super.users",
          "allow.everyone.if.no.acl.found");

  private static final String LISTENER_PREFIX = "listener.name.";

  private SecurityConfigs() {}

  /** For a key that turns a protection on, the value that leaves it off; else null. */
  private static @Nullable String offValue(String key) {
    return switch (withoutListener(key)) {
      case "authorizer.class.name",
          "create.topic.policy.class.name",
          "alter.config.policy.class.name",
          "client.quota.callback.class" ->
          "";
      case "security.inter.broker.protocol" -> "PLAINTEXT";
      case "principal.builder.class" ->
          "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";
      default -> null;
    };
  }

  static boolean isSwitch(String key) {
    return offValue(key) != null;
  }

  /** Throws {@link InvalidConfigException} if the value turns the protection on. */
  static void requireOff(String key, String value) {
    if (!value.isBlank() && !value.trim().equalsIgnoreCase(offValue(key))) {
      throw InvalidConfigException.of(
          key,
          value,
          "encryption, authentication, authorization, quotas and policies are not supported yet;"
              + " remove the key only if every client that can connect may do everything");
    }
  }

  static boolean isDetail(String key) {
    String plain = withoutListener(key);
    // SASL keys of a listener have the mechanism as a further prefix.
    return DETAIL_PREFIXES.stream().anyMatch(plain::startsWith) || plain.contains(".sasl.");
  }

  private static String withoutListener(String key) {
    return key.startsWith(LISTENER_PREFIX)
        ? key.substring(key.indexOf('.', LISTENER_PREFIX.length()) + 1)
        : key;
  }
}
