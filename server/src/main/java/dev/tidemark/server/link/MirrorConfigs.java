package dev.tidemark.server.link;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Decides which configs of a source's topic its mirror gets. */
final class MirrorConfigs {
  /** Copied as they are in effect, since another broker default could delete records. */
  private static final Set<String> COPIED =
      Set.of(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.RETENTION_MS_CONFIG,
          TopicConfig.RETENTION_BYTES_CONFIG,
          TopicConfig.DELETE_RETENTION_MS_CONFIG,
          TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
          TopicConfig.COMPRESSION_TYPE_CONFIG);

  /**
   * Copied if they are set on the source's topic and not on the mirror, from these values on. Older
   * sources allow lower ones, which must not keep the mirror from being created.
   */
  private static final Map<String, Integer> MINIMUMS =
      Map.ofEntries(
          Map.entry(TopicConfig.SEGMENT_MS_CONFIG, 1),
          Map.entry(TopicConfig.SEGMENT_JITTER_MS_CONFIG, 0),
          Map.entry(TopicConfig.SEGMENT_BYTES_CONFIG, 1 << 20),
          Map.entry(TopicConfig.SEGMENT_INDEX_BYTES_CONFIG, 1024),
          Map.entry(TopicConfig.INDEX_INTERVAL_BYTES_CONFIG, 0),
          Map.entry(TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG, 0),
          Map.entry(TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, 0),
          Map.entry(TopicConfig.FLUSH_MS_CONFIG, 0),
          Map.entry(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, 1),
          Map.entry(TopicConfig.COMPRESSION_GZIP_LEVEL_CONFIG, -1),
          Map.entry(TopicConfig.COMPRESSION_LZ4_LEVEL_CONFIG, 1),
          Map.entry(TopicConfig.COMPRESSION_ZSTD_LEVEL_CONFIG, Integer.MIN_VALUE),
          Map.entry(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, 1));

  /** The only limit before Kafka 3.6, and until 4.0 the default of its successors (KIP-937). */
  private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

  private static final String UNLIMITED = String.valueOf(Long.MAX_VALUE);

  private MirrorConfigs() {}

  /** The configs to set. {@code mirror} is null before it is created. */
  static Map<String, String> copied(TopicFacts original, @Nullable TopicFacts mirror) {
    Map<String, String> configs = new TreeMap<>(original.configs());
    configs
        .entrySet()
        .removeIf(one ->
            !COPIED.contains(one.getKey())
                && !isAdopted(one.getKey(), one.getValue(), original, mirror));
    // Only to an existing mirror, whose creation would fail on a cluster below level 6.
    // The value has no effect before the promotion.
    String time = original.configs().get(LogConfig.RETENTION_TIME);
    if (time != null && mirror != null && mirror.configs().containsKey(LogConfig.RETENTION_TIME)) {
      configs.put(LogConfig.RETENTION_TIME, time);
    }
    String difference = original.configs().get(TIMESTAMP_DIFFERENCE);
    if (difference != null) {
      for (String key :
          List.of(
              TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
              TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG)) {
        if (configs.getOrDefault(key, UNLIMITED).equals(UNLIMITED)) {
          configs.put(key, difference);
        }
      }
    }
    return configs;
  }

  private static boolean isAdopted(
      String key, String value, TopicFacts original, @Nullable TopicFacts mirror) {
    Integer minimum = MINIMUMS.get(key);
    if (minimum == null
        || !original.explicitKeys().contains(key)
        || (mirror != null && mirror.explicitKeys().contains(key))) {
      return false;
    }
    // With fewer replicas, the same min ISR would tolerate fewer failures than at the source.
    if (key.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)
        && (mirror == null || mirror.replicationFactor() < original.replicationFactor())) {
      return false;
    }
    try {
      return Double.parseDouble(value) >= minimum;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  /**
   * The explicit configs of the source's topic that the mirror neither has nor gets, as key=value.
   */
  static List<String> leftBehind(TopicFacts original, @Nullable TopicFacts mirror) {
    Map<String, String> left = new TreeMap<>(original.configs());
    left.keySet().retainAll(original.explicitKeys());
    left.keySet().removeAll(copied(original, mirror).keySet());
    left.keySet().removeIf(key -> TopicLink.isLinkKey(key) || key.equals(TIMESTAMP_DIFFERENCE));
    left.remove(SchemasTopic.MANAGED); // the first registration after a promotion sets it
    left.remove(LogConfig.RETENTION_TIME); // it follows once the mirror exists
    left.remove(TopicFacts.MESSAGE_FORMAT); // there is only one format here
    if (mirror != null) {
      left.entrySet().removeAll(mirror.configs().entrySet());
    }
    return left.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList();
  }
}
