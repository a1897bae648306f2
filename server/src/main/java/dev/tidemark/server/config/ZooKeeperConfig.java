package dev.tidemark.server.config;

import dev.tidemark.config.InvalidConfigException;
import java.util.List;
import java.util.Map;

/**
 * The config of a Kafka broker that found its peers through ZooKeeper. Tidemark has no other sign
 * of those peers, so each such node would be a cluster of its own.
 */
public final class ZooKeeperConfig {
  public static final String KEY = "zookeeper.connect";

  private static final List<String> REPLICATION_FACTORS =
      List.of("default.replication.factor", "offsets.topic.replication.factor");
  private static final String ABOVE_ONE = "\\+?0*([2-9]|[1-9]\\d+)";
  private static final String REMEDY =
      "For one cluster, add CONTROLLER://:9093 to listeners, set controller.listener.names=CONTROLLER, run 'tidemark allow-new-cluster' on HOST1, and start all nodes unformatted with --form HOST1:9093,HOST2:9093,HOST3:9093 (KAFKA_TIDEMARK_FORM). For a single node, remove "
          + KEY
          + ".";

  private ZooKeeperConfig() {}

  /**
   * Returns the warning for a node that has {@link #KEY} and lists no peers. Throws {@link
   * InvalidConfigException} for a new node that was evidently one of several. A formatted node may
   * hold records, which must stay readable.
   */
  public static String check(Map<String, ConfigEntry> all, boolean isFormatted) {
    String ignored = "%s (from %s) is ignored".formatted(KEY, all.get(KEY));
    for (String key : REPLICATION_FACTORS) {
      ConfigEntry factor = all.get(key);
      if (!isFormatted && factor != null && factor.value().matches(ABOVE_ONE)) {
        throw new InvalidConfigException(
            "%s, so this node would run alone, but %s=%s is meant for several. %s"
                .formatted(ignored, key, factor.value(), REMEDY));
      }
    }
    return "%s, so this node has a cluster of its own, and shares no records with other brokers of that ZooKeeper. %s"
        .formatted(ignored, REMEDY);
  }
}
