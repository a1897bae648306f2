package dev.tidemark.metadata;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.TierConfig;
import dev.tidemark.protocol.field.RestoreField;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The resolved values of the topic configs that Tidemark supports.
 *
 * @param log the config of the topic's logs
 * @param minInsyncReplicas the min ISR, before it is capped by the replication factor
 * @param uncleanLeaderElection whether a replica outside the ISR may lead
 * @param reads how fresh reads must be
 */
public record EffectiveTopicConfig(
    LogConfig log, int minInsyncReplicas, boolean uncleanLeaderElection, ReadConfig reads) {

  private static final Map<String, BiFunction<EffectiveTopicConfig, String, EffectiveTopicConfig>>
      SETTERS = setters();

  /** Kafka's defaults, except that records are synced before they are acknowledged. */
  public static EffectiveTopicConfig defaults() {
    return new EffectiveTopicConfig(
        LogConfig.defaults().withFlushMessages(LogConfig.SYNC_EACH), 1, false, ReadConfig.DEFAULT);
  }

  /** The supported keys, sorted. */
  public static List<String> keys() {
    return SETTERS.keySet().stream().sorted().toList();
  }

  /** A copy with another value of {@code key}; unchanged if the key is not supported. */
  EffectiveTopicConfig with(String key, String value) {
    BiFunction<EffectiveTopicConfig, String, EffectiveTopicConfig> setter = SETTERS.get(key);
    return setter == null ? this : setter.apply(this, value.trim());
  }

  EffectiveTopicConfig withLog(LogConfig changed) {
    return new EffectiveTopicConfig(changed, minInsyncReplicas, uncleanLeaderElection, reads);
  }

  private EffectiveTopicConfig withReads(ReadConfig changed) {
    return new EffectiveTopicConfig(log, minInsyncReplicas, uncleanLeaderElection, changed);
  }

  private static Map<String, BiFunction<EffectiveTopicConfig, String, EffectiveTopicConfig>>
      setters() {
    Map<String, BiFunction<EffectiveTopicConfig, String, EffectiveTopicConfig>> all =
        new HashMap<>();
    all.put(
        TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
        (s, v) ->
            new EffectiveTopicConfig(s.log, Integer.parseInt(v), s.uncleanLeaderElection, s.reads));
    all.put(
        TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
        (s, v) ->
            new EffectiveTopicConfig(s.log, s.minInsyncReplicas, Boolean.parseBoolean(v), s.reads));
    all.put(
        ReadConfig.MAX_STALENESS_MS,
        (s, v) -> s.withReads(new ReadConfig(toLong(v), s.reads.confirmByRound())));
    all.put(
        ReadConfig.CONFIRM,
        (s, v) -> s.withReads(new ReadConfig(s.reads.maxStalenessMs(), v.equals("round"))));
    addLog(all, TopicConfig.SEGMENT_BYTES_CONFIG, (l, v) -> l.withSegmentBytes(toInt(v)));
    // Kafka's tests and tools use this config for segments smaller than 1 MiB.
    addLog(all, "internal.segment.bytes", (l, v) -> l.withSegmentBytes(toInt(v)));
    addLog(all, TopicConfig.SEGMENT_MS_CONFIG, (l, v) -> l.withSegmentMs(toLong(v)));
    addLog(all, TopicConfig.SEGMENT_JITTER_MS_CONFIG, (l, v) -> l.withSegmentJitterMs(toLong(v)));
    addLog(all, TopicConfig.SEGMENT_INDEX_BYTES_CONFIG, (l, v) -> l.withIndexBytes(toInt(v)));
    addLog(
        all, TopicConfig.INDEX_INTERVAL_BYTES_CONFIG, (l, v) -> l.withIndexIntervalBytes(toInt(v)));
    addLog(all, TopicConfig.RETENTION_MS_CONFIG, (l, v) -> l.withRetentionMs(toLong(v)));
    addLog(all, TopicConfig.RETENTION_BYTES_CONFIG, (l, v) -> l.withRetentionBytes(toLong(v)));
    addLog(
        all,
        TopicConfig.CLEANUP_POLICY_CONFIG,
        (l, v) -> l.withDelete(contains(v, "delete")).withCompact(contains(v, "compact")));
    addLog(
        all,
        TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG,
        (l, v) -> l.withMinCleanableDirtyRatio(Double.parseDouble(v)));
    addLog(
        all,
        TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
        (l, v) -> l.withMinCompactionLagMs(toLong(v)));
    addLog(
        all,
        TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
        (l, v) -> l.withMaxCompactionLagMs(toLong(v)));
    addLog(
        all, TopicConfig.DELETE_RETENTION_MS_CONFIG, (l, v) -> l.withDeleteRetentionMs(toLong(v)));
    addLog(
        all,
        TopicConfig.MAX_DECOMPRESSED_MESSAGE_BYTES_CONFIG,
        (l, v) -> l.withMaxDecompressedMessageBytes(toInt(v)));
    addLog(all, TopicConfig.MAX_MESSAGE_BYTES_CONFIG, (l, v) -> l.withMaxMessageBytes(toInt(v)));
    addLog(
        all,
        TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
        (l, v) -> l.withLogAppendTime(v.equals("LogAppendTime")));
    addLog(
        all,
        TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
        (l, v) -> l.withTimestampBeforeMaxMs(toLong(v)));
    addLog(
        all,
        TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
        (l, v) -> l.withTimestampAfterMaxMs(toLong(v)));
    addLog(all, TopicConfig.COMPRESSION_TYPE_CONFIG, LogConfig::withCompressionType);
    addLog(all, TopicConfig.COMPRESSION_GZIP_LEVEL_CONFIG, (l, v) -> l.withGzipLevel(toInt(v)));
    addLog(all, TopicConfig.COMPRESSION_LZ4_LEVEL_CONFIG, (l, v) -> l.withLz4Level(toInt(v)));
    addLog(all, TopicConfig.COMPRESSION_ZSTD_LEVEL_CONFIG, (l, v) -> l.withZstdLevel(toInt(v)));
    addLog(
        all, TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, (l, v) -> l.withFlushMessages(toLong(v)));
    addLog(all, TopicConfig.FLUSH_MS_CONFIG, (l, v) -> l.withFlushMs(toLong(v)));
    addLog(
        all, TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, (l, v) -> l.withFileDeleteDelayMs(toLong(v)));
    addLog(
        all,
        LogConfig.RETENTION_TIME,
        (l, v) -> l.withRetentionByArrival(!v.equals(LogConfig.BY_RECORD)));
    addLog(all, RestoreField.CONFIG, LogConfig::withRestoreId);
    TierConfig.KEYS.forEach(key -> addLog(all, key, (l, v) -> l.withTier(l.tier().with(key, v))));
    return Map.copyOf(all);
  }

  private static void addLog(
      Map<String, BiFunction<EffectiveTopicConfig, String, EffectiveTopicConfig>> all,
      String key,
      BiFunction<LogConfig, String, LogConfig> setter) {
    all.put(key, (config, value) -> config.withLog(setter.apply(config.log, value)));
  }

  private static int toInt(String text) {
    return Integer.parseInt(text);
  }

  private static long toLong(String text) {
    return Long.parseLong(text);
  }

  private static boolean contains(String list, String element) {
    for (String part : list.split(",", -1)) {
      if (part.trim().equals(element)) {
        return true;
      }
    }
    return false;
  }
}
