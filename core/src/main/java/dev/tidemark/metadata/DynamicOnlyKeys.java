package dev.tidemark.metadata;

import dev.tidemark.protocol.TopicLink;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.server.config.QuotaConfig;
import org.jspecify.annotations.Nullable;

/**
 * The dynamic broker configs that {@link BrokerKeys} lacks. They are described only when set, and
 * only those of {@link HealingConfig}, {@link RemoteKeys} and {@link TidemarkTopicKeys} also work
 * in server.properties.
 */
public final class DynamicOnlyKeys {
  private static final Map<String, ConfigKey> KEYS =
      new TreeMap<>(QuotaConfig.brokerQuotaConfigs().configKeys());

  static {
    KEYS.putAll(MoveKeys.KEYS);
    KEYS.putAll(BackupKeys.KEYS);
    KEYS.putAll(RemoteKeys.KEYS);
    KEYS.putAll(TidemarkTopicKeys.CLUSTER_DEFAULTS);
  }

  private DynamicOnlyKeys() {}

  /** All keys by name, sorted. */
  public static Map<String, ConfigKey> keys() {
    return KEYS;
  }

  /** The definition of {@code name}, which may be a link's or a replaced node's config, or null. */
  public static @Nullable ConfigKey find(String name) {
    ConfigKey key = TopicLink.isLinkKey(name) ? LinkConfig.find(name) : KEYS.get(name);
    return key == null ? ReplacedDirectories.find(name) : key;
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
