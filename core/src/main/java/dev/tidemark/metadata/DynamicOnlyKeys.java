package dev.tidemark.metadata;

import dev.tidemark.protocol.TopicLink;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.server.config.QuotaConfig;
import org.jspecify.annotations.Nullable;

/**
 * The broker configs that can only be set dynamically. They have no effect in server.properties,
 * and are described only when set.
 */
public final class DynamicOnlyKeys {
  private static final Map<String, ConfigKey> KEYS =
      new TreeMap<>(QuotaConfig.brokerQuotaConfigs().configKeys());

  private DynamicOnlyKeys() {}

  /** All keys by name, sorted. */
  public static Map<String, ConfigKey> keys() {
    return KEYS;
  }

  /** The definition of {@code name}, which may be a link's config, or null. */
  public static @Nullable ConfigKey find(String name) {
    return TopicLink.isLinkKey(name) ? LinkConfig.find(name) : KEYS.get(name);
  }

  /**
   * Parses the value of a numeric config; throws {@link IllegalArgumentException} with one line
   * that names key, value and range.
   */
  public static long parseLong(String name, String text) {
    ConfigKey key = KEYS.get(name);
    if (key != null && BrokerKeys.parse(key, text) instanceof Long value) {
      return value;
    }
    throw new IllegalArgumentException(name + " is not a numeric dynamic-only config");
  }
}
