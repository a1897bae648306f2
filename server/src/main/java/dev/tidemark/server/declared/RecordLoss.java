package dev.tidemark.server.declared;

import dev.tidemark.log.common.LogConfig;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Decides which changes of a topic's configs let the cluster delete records that it now keeps. */
final class RecordLoss {
  private static final String DELETE = TopicConfig.CLEANUP_POLICY_DELETE;
  private static final String COMPACT = TopicConfig.CLEANUP_POLICY_COMPACT;

  /** The limits below which records stay, and the policy under which each applies. */
  private static final Map<String, String> LIMITS =
      Map.of(
          TopicConfig.RETENTION_MS_CONFIG, DELETE,
          TopicConfig.RETENTION_BYTES_CONFIG, DELETE,
          TopicConfig.DELETE_RETENTION_MS_CONFIG, COMPACT,
          TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, COMPACT);

  private RecordLoss() {}

  /**
   * Whether this change can drop records.
   *
   * @param value null if the config returns to the brokers' default, which may be anything
   * @param effective the topic's configs now
   */
  static boolean canFollow(String key, @Nullable String value, Map<String, String> effective) {
    String before = effective.getOrDefault(key, "");
    Set<String> policies =
        elements(effective.getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, DELETE));
    if (key.equals(TopicConfig.CLEANUP_POLICY_CONFIG)) {
      return !policies.containsAll(value == null ? Set.of(DELETE, COMPACT) : elements(value));
    }
    if (key.equals(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG)) {
      return !Boolean.parseBoolean(before) && (value == null || Boolean.parseBoolean(value));
    }
    if (key.equals(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG)) {
      return Boolean.parseBoolean(before)
          && (value == null || !Boolean.parseBoolean(value.strip()));
    }
    if (key.equals(LogConfig.RETENTION_TIME)) {
      return policies.contains(DELETE)
          && before.strip().equals(LogConfig.BY_ARRIVAL)
          && (value == null || !value.strip().equals(LogConfig.BY_ARRIVAL));
    }
    // If the same run adds the limit's policy, that change needs the consent.
    String policy = LIMITS.get(key);
    return policy != null
        && policies.contains(policy)
        && (value == null || limit(value) < limit(before));
  }

  static Set<String> elements(String list) {
    return Arrays.stream(list.split(",", -1))
        .map(String::strip)
        .filter(one -> !one.isEmpty())
        .collect(Collectors.toSet());
  }

  private static long limit(String value) {
    try {
      long limit = Long.parseLong(value.strip());
      return limit < 0 ? Long.MAX_VALUE : limit;
    } catch (NumberFormatException e) {
      return Long.MAX_VALUE; // the cluster rejects such a value
    }
  }
}
