package dev.tidemark.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * The defaults of share groups that differ from Kafka's, which has no broker configs for them.
 *
 * @param keepsFailed whether a record outlives its delivery limit, unless a dead letter has all of
 *     it
 * @param groupConfigs the values for groups that do not set them, by the group's key
 */
public record ShareDefaults(boolean keepsFailed, Map<String, String> groupConfigs) {
  static final String PREFIX = "tidemark.share.";
  public static final String AUTO_OFFSET_RESET = PREFIX + "auto.offset.reset";
  public static final String ISOLATION_LEVEL = PREFIX + "isolation.level";
  public static final String KEEP_FAILED_RECORDS = PREFIX + "keep.failed.records";

  public static final String EARLIEST = "earliest";
  public static final String READ_COMMITTED = "read_committed";

  /** {@code properties} is the validated content of server.properties. */
  public static ShareDefaults of(Map<String, String> properties) {
    boolean keepsFailed =
        Boolean.parseBoolean(properties.getOrDefault(KEEP_FAILED_RECORDS, "true").trim());
    Map<String, String> configs = new TreeMap<>();
    configs.put(
        GroupConfig.SHARE_AUTO_OFFSET_RESET_CONFIG,
        properties.getOrDefault(AUTO_OFFSET_RESET, EARLIEST).trim());
    configs.put(
        GroupConfig.SHARE_ISOLATION_LEVEL_CONFIG,
        properties.getOrDefault(ISOLATION_LEVEL, READ_COMMITTED).trim());
    configs.put(
        GroupConfig.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE_CONFIG, String.valueOf(keepsFailed));
    return new ShareDefaults(keepsFailed, Collections.unmodifiableMap(configs));
  }
}
