package dev.tidemark.cli.backup.store;

import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a topic.
 *
 * @param generation the one that has read it, at {@code savedMs}
 * @param deletedMs when a backup first found the topic deleted, or 0
 * @param configs those that were set on the topic
 * @param defaults those of {@link #KEPT_DEFAULTS} that were not, and {@link
 *     DefaultReplicaMarks#REPORTED} if the topic had it
 */
public record SavedTopic(
    String name,
    String id,
    int generation,
    long savedMs,
    long deletedMs,
    int replicationFactor,
    Map<String, String> configs,
    Map<String, String> defaults,
    List<Partition> partitions,
    List<GroupOffset> offsets) {
  /** A cluster with other defaults for these would delete, reject or change the topic's records. */
  public static final List<String> KEPT_DEFAULTS =
      List.of(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          TopicConfig.RETENTION_MS_CONFIG,
          TopicConfig.RETENTION_BYTES_CONFIG,
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG);

  /**
   * One partition. Its first chunk may have batches below the start offset.
   *
   * @param committedProducers those whose last transaction has committed, although its marker
   *     follows the end offset; null in format 2
   */
  public record Partition(
      long startOffset,
      long endOffset,
      List<Chunk> chunks,
      @Nullable List<Long> committedProducers) {}

  /** A group's committed offset, or a share group's start offset. */
  public record GroupOffset(
      String group, boolean share, int partition, long offset, String metadata) {}

  public static long bytesOf(Collection<SavedTopic> topics) {
    return topics.stream().mapToLong(SavedTopic::bytes).sum();
  }

  /** Such as {@code 3 topics, 12 MB}. */
  public static String summary(Collection<SavedTopic> topics) {
    return "%d %s, %s"
        .formatted(
            topics.size(),
            topics.size() == 1 ? "topic" : "topics",
            Phrases.megabytes((double) bytesOf(topics)));
  }

  public long bytes() {
    return partitions.stream().mapToLong(one -> Chunk.bytesOf(one.chunks)).sum();
  }

  public boolean wasDeleted() {
    return deletedMs > 0;
  }

  /** The value that one of {@link #KEPT_DEFAULTS} had. */
  public String effective(String key) {
    return configs.getOrDefault(key, defaults.getOrDefault(key, ""));
  }

  public SavedTopic withoutConfigs(Collection<String> keys) {
    Map<String, String> kept = new TreeMap<>(configs);
    kept.keySet().removeAll(keys);
    return new SavedTopic(
        name,
        id,
        generation,
        savedMs,
        deletedMs,
        replicationFactor,
        kept,
        defaults,
        partitions,
        offsets);
  }

  public SavedTopic deletedAt(long wallMs) {
    return new SavedTopic(
        name,
        id,
        generation,
        savedMs,
        wallMs,
        replicationFactor,
        configs,
        defaults,
        partitions,
        offsets);
  }
}
