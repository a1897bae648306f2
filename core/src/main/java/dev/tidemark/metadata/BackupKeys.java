package dev.tidemark.metadata;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * The cluster configs in which {@code backup} records its last complete generation. They need no
 * feature level, since release 0.3.0 stores configs that it does not know, and ignores them.
 */
public final class BackupKeys {
  public static final String TIMESTAMP = "tidemark.backup.timestamp.ms";
  public static final String MAX_AGE = "tidemark.backup.max.age.ms";

  /** Nothing is known about the schedule, so this must suit a weekly one. */
  static final long DEFAULT_MAX_AGE_MS = Duration.ofDays(8).toMillis();

  static final Map<String, ConfigKey> KEYS =
      new ConfigDef()
          .define(
              TIMESTAMP,
              ConfigDef.Type.LONG,
              0L,
              Range.atLeast(0),
              Importance.LOW,
              "The time of the last complete backup. Unset it when backups are given up.")
          .define(
              MAX_AGE,
              ConfigDef.Type.LONG,
              DEFAULT_MAX_AGE_MS,
              Range.atLeast(1),
              Importance.MEDIUM,
              "The age of the last complete backup from which the next one is overdue.")
          .configKeys();

  private BackupKeys() {}

  public static boolean contains(String key) {
    return key.equals(TIMESTAMP) || key.equals(MAX_AGE);
  }

  /** AlterConfigs replaces all of a resource's configs, but its callers have not set these. */
  public static void keepOmitted(
      Map<String, String> current, Map<String, @Nullable String> proposed) {
    current.keySet().stream()
        .filter(BackupKeys::contains)
        .forEach(name -> proposed.putIfAbsent(name, current.get(name)));
  }

  /** Rejects one of these keys on a single broker. The cluster's name is empty. */
  static void checkResource(String name, String key) {
    if (contains(key) && !name.isEmpty()) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          key + " cannot be set on one broker: set it on the cluster (entity-default).");
    }
  }

  /**
   * Whether a backup was recorded, and nothing else has changed in this broker resource. That can
   * happen every minute, so it must not reconfigure every partition.
   */
  public static boolean isOnlyChange(MetadataDelta delta, ConfigResource changed) {
    MetadataImage image = delta.image();
    Map<String, String> before = new TreeMap<>(image.configs().configMapForResource(changed));
    Map<String, String> after =
        new TreeMap<>(requireNonNull(delta.configsDelta().changes().get(changed)).apply().data());
    if (before.equals(after)) {
      return false;
    }
    before.keySet().removeAll(KEYS.keySet());
    after.keySet().removeAll(KEYS.keySet());
    return before.equals(after);
  }
}
