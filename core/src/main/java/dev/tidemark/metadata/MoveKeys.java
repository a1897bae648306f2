package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** The dynamic configs of replica moves and of healing. */
public final class MoveKeys {
  /** The throttle of the running moves. The controller removes it when they have ended. */
  public static final String THROTTLED_RATE = "tidemark.move.throttled.rate";

  /** The value of {@link #THROTTLED_RATE} that stands for the current healing rate. */
  public static final long HEALING_RATE = -1;

  /** Marks a broker that the controller unregisters once it is empty and has stopped. */
  public static final String RETIRED = "tidemark.retired";

  static final Map<String, ConfigKey> KEYS =
      new ConfigDef()
          .define(
              THROTTLED_RATE,
              ConfigDef.Type.LONG,
              Long.MAX_VALUE,
              (name, value) -> {
                if (!Objects.equals(value, HEALING_RATE)) {
                  Range.atLeast(1).ensureValid(name, value);
                }
              },
              Importance.MEDIUM,
              "The bytes per second at which each broker catches up on the replicas that move to it; -1 for tidemark.healing.throttled.rate.")
          .define(
              RETIRED,
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.LOW,
              "Whether to unregister this cordoned broker once it is empty and has stopped.")
          .define(
              HealingConfig.ENABLE,
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.HIGH,
              "Whether replicas move by themselves off dead brokers and full disks, and to new brokers.")
          .define(
              HealingConfig.DELAY_MS,
              ConfigDef.Type.LONG,
              HealingConfig.DEFAULT_DELAY_MS,
              Range.atLeast(HealingConfig.MIN_DELAY_MS),
              Importance.MEDIUM,
              "How long a node must stay down before it counts as dead.")
          .define(
              HealingConfig.THROTTLED_RATE,
              ConfigDef.Type.LONG,
              HealingConfig.DEFAULT_BYTES_PER_SECOND,
              Range.atLeast(1),
              Importance.MEDIUM,
              "The throttle of topics that gain replicas, and of all moves while healing is enabled, in bytes per second.")
          .define(
              HealingConfig.MAX_DISK_PERCENT,
              ConfigDef.Type.INT,
              HealingConfig.DEFAULT_MAX_DISK_PERCENT,
              Range.between(HealingConfig.MIN_DISK_PERCENT, 100),
              Importance.MEDIUM,
              "Healing fills no disk beyond this percentage.")
          .define(
              HealingConfig.GROW_INTERNAL_TOPICS,
              ConfigDef.Type.BOOLEAN,
              false,
              Importance.MEDIUM,
              "Whether internal topics gain replicas as brokers join.")
          .configKeys();

  private MoveKeys() {}

  /** Whether a command or the growth of a topic has set a throttle. */
  public static boolean hasThrottle(MetadataImage image) {
    return ofCluster(image).containsKey(THROTTLED_RATE);
  }

  /** The record that sets {@link #THROTTLED_RATE}, or removes it for null. */
  public static ApiMessageAndVersion throttleRecord(@Nullable Long bytesPerSecond) {
    ConfigRecord record =
        new ConfigRecord()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("")
            .setName(THROTTLED_RATE)
            .setValue(bytesPerSecond == null ? null : bytesPerSecond.toString());
    return new ApiMessageAndVersion(record, (short) 0);
  }

  /** The throttle that applies to moves; {@code Long.MAX_VALUE} if there is none. */
  public static long bytesPerSecond(MetadataImage image, Map<String, String> properties) {
    HealingConfig healing = HealingConfig.of(image, properties);
    long rate =
        parse(
            THROTTLED_RATE,
            key -> ofCluster(image).getOrDefault(key, ""),
            Long.class,
            healing.isEnabled() ? HEALING_RATE : Long.MAX_VALUE);
    return rate == HEALING_RATE ? healing.bytesPerSecond() : rate;
  }

  /**
   * Lets a changed healing rate replace a command's throttle while topics gain replicas by
   * themselves. All moves share one throttle, so the rate that was set last applies.
   */
  public static void onAlterCluster(
      MetadataImage image, Map<String, String> current, Map<String, @Nullable String> proposed) {
    Predicate<String> changes = key -> !Objects.equals(current.get(key), proposed.get(key));
    if (changes.test(HealingConfig.THROTTLED_RATE)
        && !changes.test(THROTTLED_RATE)
        && DefaultReplicaMarks.topics(image).stream()
            .flatMap(topic -> topic.partitions().values().stream())
            .anyMatch(one -> one.addingReplicas.length > one.removingReplicas.length)) {
      proposed.put(THROTTLED_RATE, String.valueOf(HEALING_RATE));
    }
  }

  /** Removing the cordon also ends a retirement. */
  public static boolean isRetired(MetadataImage image, int brokerId) {
    return CordonedBrokers.contains(image, brokerId)
        && parse(
            RETIRED,
            key -> of(image, String.valueOf(brokerId)).getOrDefault(key, ""),
            Boolean.class,
            false);
  }

  /** The retired brokers, registered or not, in no order. */
  public static List<Integer> retiredIds(MetadataImage image) {
    return image.configs().resourceData().keySet().stream()
        .filter(one -> one.type() == ConfigResource.Type.BROKER && one.name().matches("\\d{1,9}"))
        .map(one -> Integer.valueOf(one.name()))
        .filter(id -> isRetired(image, id))
        .toList();
  }

  /** The registered brokers that are not retired, sorted by id. */
  public static List<BrokerRegistration> brokersInUse(MetadataImage image) {
    return new TreeMap<>(image.cluster().brokers())
        .values().stream().filter(broker -> !isRetired(image, broker.id())).toList();
  }

  /** Rejects one of these keys where it would have no effect. The cluster's name is empty. */
  static void checkResource(String name, String key) {
    if (KEYS.containsKey(key) && name.isEmpty() == key.equals(RETIRED)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          key
              + (name.isEmpty()
                  ? " cannot be set on the cluster: use 'tidemark broker retire'."
                  : " cannot be set on one broker: set it on the cluster (entity-default)."));
    }
  }

  static Map<String, String> ofCluster(MetadataImage image) {
    return of(image, "");
  }

  private static Map<String, String> of(MetadataImage image, String name) {
    return image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, name));
  }

  /** An invalid value counts as unset, since a controller of an earlier release stores any. */
  static <T> T parse(String key, UnaryOperator<String> texts, Class<T> type, T unset) {
    String text = texts.apply(key);
    if (text.isEmpty()) {
      return unset;
    }
    try {
      return type.cast(
          Objects.requireNonNull(BrokerKeys.parse(Objects.requireNonNull(KEYS.get(key)), text)));
    } catch (IllegalArgumentException e) {
      return unset;
    }
  }
}
