package dev.tidemark.metadata;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.field.RestoreField;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;

/** The topic configs that Kafka does not have. Each needs a level of tidemark.version. */
public final class TidemarkTopicKeys {
  private static final String PREFIX = "tidemark.";

  static final ConfigDef DEFINITIONS =
      new ConfigDef()
          .define(
              ReadConfig.MAX_STALENESS_MS,
              ConfigDef.Type.LONG,
              -1L,
              ConfigDef.Range.atLeast(-1),
              ConfigDef.Importance.MEDIUM,
              "A Fetch response covers all records that were committed this long before the request arrived. 0 makes reads linearizable; -1 sets no bound.")
          .define(
              ReadConfig.CONFIRM,
              ConfigDef.Type.STRING,
              "lease",
              ConfigDef.ValidString.in("lease", "round"),
              ConfigDef.Importance.LOW,
              "How a leader confirms that it still leads when it serves a fresh read: by its lease, or by a round trip to the controller.")
          .define(
              CommitConfig.SLACK,
              ConfigDef.Type.INT,
              0,
              ConfigDef.Range.between(0, Short.MAX_VALUE),
              ConfigDef.Importance.MEDIUM,
              "How many followers a commit does not wait for. 0 waits for all in-sync replicas. Above 0, min.insync.replicas must be at least 2 and at most the replication factor minus this value.")
          .define(
              LogConfig.RETENTION_TIME,
              ConfigDef.Type.STRING,
              LogConfig.BY_ARRIVAL,
              ConfigDef.ValidString.in(LogConfig.BY_ARRIVAL, LogConfig.BY_RECORD),
              ConfigDef.Importance.MEDIUM,
              "From when retention.ms counts. With arrival, from the later of a record's arrival and its timestamp. With record, from its timestamp alone, as in Kafka.")
          .defineInternal(
              SchemasTopic.MANAGED, ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.LOW)
          .defineInternal(
              CommitConfig.DRAINING, ConfigDef.Type.BOOLEAN, false, ConfigDef.Importance.LOW)
          .defineInternal(RestoreField.CONFIG, ConfigDef.Type.STRING, "", ConfigDef.Importance.LOW)
          .defineInternal(TopicLink.NAME, ConfigDef.Type.STRING, "", ConfigDef.Importance.LOW)
          .defineInternal(TopicLink.ORIGIN, ConfigDef.Type.STRING, "", ConfigDef.Importance.LOW)
          .defineInternal(TopicLink.FIRST_EPOCH, ConfigDef.Type.INT, 0, ConfigDef.Importance.LOW)
          .defineInternal(
              TopicLink.STATE,
              ConfigDef.Type.STRING,
              TopicLink.State.WRITABLE.word(),
              ConfigDef.ValidString.in(
                  Arrays.stream(TopicLink.State.values())
                      .map(TopicLink.State::word)
                      .toArray(String[]::new)),
              ConfigDef.Importance.LOW,
              "Whether the topic is a mirror, takes writes, or is fenced.");

  /** The keys that are also broker configs of the same name, which topics inherit. */
  static final Map<String, ConfigDef.ConfigKey> CLUSTER_DEFAULTS =
      Collections.singletonMap(
          LogConfig.RETENTION_TIME,
          requireNonNull(DEFINITIONS.configKeys().get(LogConfig.RETENTION_TIME)));

  private TidemarkTopicKeys() {}

  /** All keys, including the internal ones. */
  public static Set<String> names() {
    return DEFINITIONS.names();
  }

  /** Whether the name has Tidemark's prefix; it may still be unknown. */
  public static boolean hasPrefix(String key) {
    return key.startsWith(PREFIX);
  }

  /**
   * Whether the key directs a link or a restore. Changing it needs Alter on the cluster: a link
   * reads with its own credentials, and a topic that is being restored is left out of backups.
   */
  public static boolean isGuarded(String key) {
    return TopicLink.isLinkKey(key) || key.equals(RestoreField.CONFIG);
  }

  /** Validates Tidemark's keys among a topic's configs. Throws {@link RejectedException}. */
  static void check(MetadataImage image, Map<String, String> configs) {
    for (String key : configs.keySet()) {
      if (hasPrefix(key)) {
        checkName(image, key);
      }
    }
    try {
      DEFINITIONS.parse(configs);
    } catch (ConfigException e) {
      throw new RejectedException(Errors.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  private static void checkName(MetadataImage image, String key) {
    if (!DEFINITIONS.names().contains(key)) {
      List<String> known =
          DEFINITIONS.configKeys().values().stream()
              .filter(one -> !one.internalConfig)
              .map(one -> one.name)
              .toList();
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          "Unknown topic config name: %s. Tidemark's topic configs are %s."
              .formatted(key, String.join(", ", known)));
    }
    ClusterFeatures.requireLevelOf(image, key);
  }
}
