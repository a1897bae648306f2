package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Which topics gain replicas as the cluster grows. A mark is {@link #DEFAULT}, or the replication
 * factor that was chosen for a topic while there were too few brokers for it.
 *
 * <p>The marks are {@link HiddenConfigs}. As topic configs, clients would copy them to other
 * topics, or delete them as drift. So two keys report a mark, and another one changes it. See
 * decision 0071.
 */
public final class DefaultReplicaMarks {
  /** Stands for the absence of a mark. */
  public static final int NONE = 0;

  /** The mark of a topic that follows the default replication factor. */
  public static final int DEFAULT = -1;

  /**
   * Described as a read-only default for {@link #DEFAULT}. A request that sets it has no effect.
   */
  public static final String REPORTED = "tidemark.replicas.follow.default";

  /** Likewise, with the replication factor to which a topic grows by itself, if it does. */
  public static final String TARGET = "tidemark.replicas.target";

  /**
   * Changes the mark when it is among a topic's configs: true, false or a number. Never described.
   */
  public static final String REQUESTED = "tidemark.replicas.use.default";

  public static final ConfigDef.ConfigKey REPORTED_KEY =
      key(
          REPORTED,
          ConfigDef.Type.BOOLEAN,
          "The topic took the default replication factor, and gains replicas as the cluster grows.");

  public static final ConfigDef.ConfigKey TARGET_KEY =
      key(TARGET, ConfigDef.Type.INT, "The replication factor to which the topic grows by itself.");

  private static final HiddenConfigs MARKS = new HiddenConfigs("default replicas");

  private DefaultReplicaMarks() {}

  private static ConfigDef.ConfigKey key(String name, ConfigDef.Type type, String documentation) {
    return Objects.requireNonNull(
        new ConfigDef()
            .define(name, type, ConfigDef.Importance.LOW, documentation)
            .configKeys()
            .get(name));
  }

  /** {@link #NONE} while the feature level is lowered, so that no backup then records a mark. */
  public static int of(MetadataImage image, Uuid topicId) {
    return ClusterFeatures.hasCurrentFormat(image) ? stored(image, topicId) : NONE;
  }

  /** The mark of a topic, given all of its described configs. */
  public static int of(Map<String, String> described) {
    return described.containsKey(REPORTED) ? DEFAULT : targetOf(described);
  }

  /** The value of {@link #TARGET} among a topic's described configs, or {@link #NONE}. */
  public static int targetOf(Map<String, String> described) {
    String target = described.get(TARGET);
    return target == null ? NONE : Integer.parseInt(target);
  }

  public static boolean contains(MetadataImage image, Uuid topicId) {
    return of(image, topicId) != NONE;
  }

  /** The value of {@link #REQUESTED} that asks for a mark. */
  public static String text(int mark) {
    return mark > 0 ? String.valueOf(mark) : String.valueOf(mark == DEFAULT);
  }

  /** The marked topics, in no order. */
  public static List<TopicImage> topics(MetadataImage image) {
    if (!ClusterFeatures.hasCurrentFormat(image)) {
      return List.of();
    }
    return MARKS.valuesIn(image).keySet().stream()
        .map(id -> image.topics().getTopic(Uuid.fromString(id)))
        .filter(Objects::nonNull)
        .toList();
  }

  public static boolean areChangedBy(MetadataDelta delta) {
    return MARKS.areChangedBy(delta);
  }

  /**
   * The record, if any, that sets or removes a mark. Release 0.4.0 would keep a mark through an
   * operator's reassignment, so none is set while a node may return to it.
   */
  public static List<ApiMessageAndVersion> set(MetadataImage image, Uuid topicId, int mark) {
    if (mark == stored(image, topicId)
        || (mark != NONE && !ClusterFeatures.hasCurrentFormat(image))) {
      return List.of();
    }
    return List.of(MARKS.set(topicId.toString(), mark == NONE ? null : text(mark)));
  }

  /**
   * Removes the three keys from the configs of a request, and returns the mark that it asks for.
   * Throws {@link RejectedException}.
   */
  public static OptionalInt takeRequest(
      MetadataImage image, Map<String, ? extends @Nullable String> configs) {
    configs.remove(REPORTED);
    configs.remove(TARGET);
    String text = configs.remove(REQUESTED);
    if (text == null) {
      return OptionalInt.empty();
    }
    if (!text.strip().matches("(?i)true|false|[1-9]\\d{0,4}")) {
      throw new RejectedException(
          Errors.INVALID_CONFIG, REQUESTED + " must be true, false or a replication factor.");
    }
    int mark = parse(text.strip());
    if (mark != NONE) {
      ClusterFeatures.requireLevelOf(image, REQUESTED);
    }
    return OptionalInt.of(mark);
  }

  private static int stored(MetadataImage image, Uuid topicId) {
    return parse(MARKS.valuesIn(image).getOrDefault(topicId.toString(), "false"));
  }

  private static int parse(String text) {
    if (Character.isDigit(text.charAt(0))) {
      return Integer.parseInt(text);
    }
    return Boolean.parseBoolean(text) ? DEFAULT : NONE;
  }
}
