package dev.tidemark.config;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's security configs from server.properties. They hold secrets, so they are kept separate
 * from {@link BrokerConfig#texts}. A config that restricts access in Kafka but is unsupported here
 * fails startup, because ignoring it would leave the broker open.
 */
public final class SecurityConfigs {

  /** Keys that, as in Kafka, have no effect without a secured listener or an authorizer. */
  private static final List<String> DETAIL_PREFIXES =
      List.of(
          "ssl.",
          "sasl.",
          "delegation.token.",
          "security.providers",
          "connections.max.reauth.ms",
          "super.users",
          "allow.everyone.if.no.acl.found");

  /** The name that stands for tidemark.http.listener in {@code listener.name.NAME.} keys. */
  public static final String HTTP_LISTENER = "HTTP";

  private static final String LISTENER_PREFIX = "listener.name.";

  private final Map<String, String> texts;

  SecurityConfigs(Map<String, String> texts) {
    this.texts = Collections.unmodifiableMap(new TreeMap<>(texts));
  }

  /** The security keys as written, with their listener prefixes. */
  public Map<String, String> all() {
    return texts;
  }

  /**
   * Returns a listener's security configs: the unprefixed keys, overridden by those with {@code
   * listener.name.NAME.}. That prefix is removed, but a SASL mechanism's prefix is kept.
   */
  public Map<String, String> ofListener(String listener) {
    String prefix = prefixOf(listener);
    Map<String, String> values = new TreeMap<>(texts);
    values.keySet().removeIf(key -> key.startsWith(LISTENER_PREFIX));
    texts.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        values.put(key.substring(prefix.length()), value);
      }
    });
    return values;
  }

  /** Returns a listener's own value for a connection limit; unlimited if it has none. */
  public int limitOf(String listener, ConfigDefinition<Integer> limit) {
    String text = texts.get(prefixOf(listener) + limit.name());
    return text == null ? Integer.MAX_VALUE : limit.parse(text);
  }

  /** Returns the connection limit that the key sets for one listener, or null for any other key. */
  static @Nullable ConfigDefinition<Integer> listenerLimit(String key) {
    return Stream.of(
            SupportedConfigs.MAX_CONNECTIONS, SupportedConfigs.MAX_CONNECTION_CREATION_RATE)
        .filter(limit -> listenerOf(key) != null && limit.name().equals(withoutListener(key)))
        .findFirst()
        .orElse(null);
  }

  /** The prefix of one listener's keys, including the final dot. */
  public static String prefixOf(String listener) {
    return LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
  }

  /** Returns the value that disables an unsupported protection, or null for any other key. */
  private static @Nullable String offValue(String key) {
    return switch (withoutListener(key)) {
      case "authorizer.class.name",
          "create.topic.policy.class.name",
          "alter.config.policy.class.name",
          "client.quota.callback.class",
          "delegation.token.secret.key" ->
          "";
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
    if (!value.isBlank() && key.endsWith("delegation.token.secret.key")) {
      throw new InvalidConfigException(
          "Delegation tokens are not supported: remove "
              + key
              + ", and give their clients SCRAM users or OAUTHBEARER tokens.");
    }
    if (!value.isBlank() && !value.trim().equalsIgnoreCase(offValue(key))) {
      throw InvalidConfigException.of(
          key,
          value,
          "this plugin is not supported; remove the key only if the cluster is safe without it");
    }
  }

  static boolean isDetail(String key) {
    String plain = withoutListener(key);
    // SASL keys of a listener have the mechanism as a further prefix.
    return DETAIL_PREFIXES.stream().anyMatch(plain::startsWith)
        || Placeholders.isProviderKey(key)
        || listenerLimit(key) != null
        || plain.contains(".sasl.")
        || plain.endsWith(".connections.max.reauth.ms");
  }

  /**
   * For a key that {@link #isDetail} accepts, returns why it has no effect on this node, or null if
   * it has an effect.
   */
  static @Nullable String ignoreReason(String key, ListenerConfig listeners) {
    String plain = withoutListener(key);
    List<String> protocols =
        listeners.protocols().entrySet().stream()
            .filter(used -> plain.equals(key) || key.startsWith(prefixOf(used.getKey())))
            .map(Map.Entry::getValue)
            .toList();
    if (plain.startsWith("ssl.")) {
      return protocols.stream().anyMatch(ListenerProtocols::usesTls)
          ? null
          : "it applies to no SSL or SASL_SSL listener of this node";
    }
    if (plain.contains("sasl.") || plain.endsWith("connections.max.reauth.ms")) {
      return key.startsWith(prefixOf(HTTP_LISTENER))
              || protocols.stream().anyMatch(ListenerProtocols::usesSasl)
          ? null
          : "it applies to no SASL_PLAINTEXT or SASL_SSL listener of this node";
    }
    return "Tidemark does not support it";
  }

  /**
   * Converts a key's listener prefix to lower case. Kafka ignores a key with an upper-case prefix,
   * which can leave a listener without its protection.
   */
  static String withLowerCaseListener(String key) {
    String plain = withoutListener(key);
    return key.substring(0, key.length() - plain.length()).toLowerCase(Locale.ROOT) + plain;
  }

  /** The name in a key's listener prefix, in upper case; null without one. */
  static @Nullable String listenerOf(String key) {
    int end = key.length() - withoutListener(key).length() - 1;
    return end < 0 ? null : key.substring(LISTENER_PREFIX.length(), end).toUpperCase(Locale.ROOT);
  }

  static String withoutListener(String key) {
    return key.startsWith(LISTENER_PREFIX)
        ? key.substring(key.indexOf('.', LISTENER_PREFIX.length()) + 1)
        : key;
  }
}
