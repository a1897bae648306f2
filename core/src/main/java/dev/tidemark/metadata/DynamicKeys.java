package dev.tidemark.metadata;

import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.server.config.DynamicBrokerConfig;

/**
 * The broker configs that can be changed at runtime: Kafka's dynamic configs, except those for
 * listeners, security and plugins. Configs without an effect in Tidemark are still stored and
 * described, like those in server.properties.
 */
final class DynamicKeys {
  private static final Set<String> FIXED_PREFIXES =
      Set.of("ssl.", "sasl.", "listener", "remote.", "principal.builder", "config.providers");

  private static final Set<String> FIXED = Set.of("metric.reporters");

  private static final Pattern UNSUPPORTED =
      Pattern.compile(
          "\\b(ssl|sasl|remote|authorizer|principal|providers|reporters)\\b|\\.policy\\.class|^security\\.");
  private static final Set<String> ALL = dynamic();

  private DynamicKeys() {}

  static boolean contains(String key) {
    return ALL.contains(key);
  }

  /**
   * Whether this is a listener, security or plugin config, which only Kafka can change at runtime.
   */
  static boolean isOfListenerOrSecurity(String key) {
    return FIXED.contains(key) || FIXED_PREFIXES.stream().anyMatch(key::startsWith);
  }

  /**
   * Whether the key is a tiered storage, plugin or security config, for which a rejection gives
   * different advice than "set it and restart".
   */
  static boolean isOfUnsupportedFeature(String key) {
    return UNSUPPORTED.matcher(key).find();
  }

  private static Set<String> dynamic() {
    Set<String> keys = new TreeSet<>(DynamicBrokerConfig.ALL_DYNAMIC_CONFIGS);
    keys.removeIf(DynamicKeys::isOfListenerOrSecurity);
    return keys;
  }
}
