package dev.tidemark.metadata;

import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.kafka.image.MetadataImage;

/**
 * What the cluster repairs by itself. A dynamic config of the cluster overrides server.properties.
 *
 * @param delayMs how long a node must stay down before it counts as dead
 * @param bytesPerSecond the throttle of growing topics, and of all moves while healing is enabled
 * @param maxDiskPercent no move fills a disk beyond this
 */
public record HealingConfig(
    boolean isEnabled, long delayMs, long bytesPerSecond, int maxDiskPercent) {
  public static final String ENABLE = "tidemark.healing.enable";
  public static final String DELAY_MS = "tidemark.healing.delay.ms";
  public static final String THROTTLED_RATE = "tidemark.healing.throttled.rate";
  public static final String MAX_DISK_PERCENT = "tidemark.healing.disk.max.percent";
  public static final String GROW_INTERNAL_TOPICS = "tidemark.internal.topics.grow.enable";

  public static final long DEFAULT_DELAY_MS = 15 * 60_000;
  public static final long MIN_DELAY_MS = 1_000;
  public static final long DEFAULT_BYTES_PER_SECOND = 50_000_000;
  public static final int DEFAULT_MAX_DISK_PERCENT = 90;
  public static final int MIN_DISK_PERCENT = 20;

  /** {@code properties} is the content of server.properties. */
  public static HealingConfig of(MetadataImage image, Map<String, String> properties) {
    UnaryOperator<String> text = texts(image, properties);
    return new HealingConfig(
        MoveKeys.parse(ENABLE, text, Boolean.class, false),
        MoveKeys.parse(DELAY_MS, text, Long.class, DEFAULT_DELAY_MS),
        MoveKeys.parse(THROTTLED_RATE, text, Long.class, DEFAULT_BYTES_PER_SECOND),
        MoveKeys.parse(MAX_DISK_PERCENT, text, Integer.class, DEFAULT_MAX_DISK_PERCENT));
  }

  /**
   * Whether all internal topics grow, or none. Healing implies the former. If empty, those grow
   * that have a {@linkplain DefaultReplicaMarks mark}.
   */
  public static Optional<Boolean> growsInternalTopics(
      MetadataImage image, Map<String, String> properties) {
    UnaryOperator<String> text = texts(image, properties);
    boolean isEnabled = MoveKeys.parse(ENABLE, text, Boolean.class, false);
    return isEnabled || !text.apply(GROW_INTERNAL_TOPICS).isEmpty()
        ? Optional.of(MoveKeys.parse(GROW_INTERNAL_TOPICS, text, Boolean.class, isEnabled))
        : Optional.empty();
  }

  private static UnaryOperator<String> texts(MetadataImage image, Map<String, String> properties) {
    Map<String, String> dynamic = MoveKeys.ofCluster(image);
    return key -> dynamic.getOrDefault(key, properties.getOrDefault(key, ""));
  }
}
