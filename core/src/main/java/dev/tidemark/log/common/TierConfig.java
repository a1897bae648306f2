package dev.tidemark.log.common;

import java.util.List;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The topic configs of tiered storage (KIP-405, KIP-950). Each has Kafka's meaning.
 *
 * @param localMs local.retention.ms; -2 for retention.ms
 * @param localBytes local.retention.bytes; -2 for retention.bytes
 * @param lagMs remote.copy.lag.ms; -1 for the local retention
 * @param lagBytes remote.copy.lag.bytes; -1 for the local retention
 */
public record TierConfig(
    boolean isEnabled,
    boolean isCopyDisabled,
    long localMs,
    long localBytes,
    long lagMs,
    long lagBytes) {
  public static final long AS_TOTAL = -2;
  public static final TierConfig DEFAULT = new TierConfig(false, false, AS_TOTAL, AS_TOTAL, 0, -1);

  public static final List<String> KEYS =
      List.of(
          TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG,
          TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG,
          TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG,
          TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG,
          TopicConfig.REMOTE_COPY_LAG_MS_CONFIG,
          TopicConfig.REMOTE_COPY_LAG_BYTES_CONFIG,
          TopicConfig.REMOTE_LOG_DELETE_ON_DISABLE_CONFIG); // only the controller reads it

  /** A copy with another value for one of the {@link #KEYS}. */
  public TierConfig with(String key, String value) {
    int changed = KEYS.indexOf(key);
    return new TierConfig(
        changed == 0 ? Boolean.parseBoolean(value) : isEnabled,
        changed == 1 ? Boolean.parseBoolean(value) : isCopyDisabled,
        changed == 2 ? Long.parseLong(value) : localMs,
        changed == 3 ? Long.parseLong(value) : localBytes,
        changed == 4 ? Long.parseLong(value) : lagMs,
        changed == 5 ? Long.parseLong(value) : lagBytes);
  }
}
