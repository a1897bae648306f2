package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Which topics follow the default replication factor, and so gain replicas as the cluster grows.
 *
 * <p>Like {@link TierMarks}, the marks are config records of a resource type that no API reads or
 * writes. As topic configs, clients would copy them to other topics, or delete them as drift. So
 * one key reports a mark, and another one changes it. See decision 0071.
 */
public final class DefaultReplicaMarks {
  /** Described as a read-only default of a marked topic. A request that sets it has no effect. */
  public static final String REPORTED = "tidemark.replicas.follow.default";

  /** Sets or removes the mark when it is given among a topic's configs. It is never described. */
  public static final String REQUESTED = "tidemark.replicas.use.default";

  public static final ConfigDef.ConfigKey REPORTED_KEY =
      Objects.requireNonNull(
          new ConfigDef()
              .define(
                  REPORTED,
                  ConfigDef.Type.BOOLEAN,
                  ConfigDef.Importance.LOW,
                  "The topic took the default replication factor, and gains replicas as the cluster grows.")
              .configKeys()
              .get(REPORTED));

  private static final ConfigResource RESOURCE =
      new ConfigResource(ConfigResource.Type.UNKNOWN, "default replicas");

  private DefaultReplicaMarks() {}

  /** False while the feature level is lowered, so that no backup then records a mark. */
  public static boolean contains(MetadataImage image, Uuid topicId) {
    return ClusterFeatures.hasCurrentFormat(image) && marks(image).containsKey(topicId.toString());
  }

  /** The marked topics, in no order. */
  public static List<TopicImage> topics(MetadataImage image) {
    if (!ClusterFeatures.hasCurrentFormat(image)) {
      return List.of();
    }
    return marks(image).keySet().stream()
        .map(id -> image.topics().getTopic(Uuid.fromString(id)))
        .filter(Objects::nonNull)
        .toList();
  }

  public static boolean areChangedBy(MetadataDelta delta) {
    return delta.configsDelta() != null && delta.configsDelta().changes().containsKey(RESOURCE);
  }

  /**
   * The record, if any, that sets or removes a mark. Release 0.4.0 would keep a mark through an
   * operator's reassignment, so none is set while a node may return to it.
   */
  public static List<ApiMessageAndVersion> set(MetadataImage image, Uuid topicId, boolean marked) {
    if (marked == marks(image).containsKey(topicId.toString())
        || (marked && !ClusterFeatures.hasCurrentFormat(image))) {
      return List.of();
    }
    ConfigRecord record =
        new ConfigRecord()
            .setResourceType(RESOURCE.type().id())
            .setResourceName(RESOURCE.name())
            .setName(topicId.toString())
            .setValue(marked ? "true" : null);
    return List.of(new ApiMessageAndVersion(record, (short) 0));
  }

  /**
   * Removes both keys from the configs of a request, and returns what {@link #REQUESTED} asks for.
   * Throws {@link RejectedException}.
   */
  public static Optional<Boolean> takeRequest(
      MetadataImage image, Map<String, ? extends @Nullable String> configs) {
    configs.remove(REPORTED);
    String text = configs.remove(REQUESTED);
    if (text == null) {
      return Optional.empty();
    }
    if (!text.strip().matches("(?i)true|false")) {
      throw new RejectedException(Errors.INVALID_CONFIG, REQUESTED + " must be true or false.");
    }
    boolean marked = Boolean.parseBoolean(text.strip());
    if (marked) {
      ClusterFeatures.requireLevelOf(image, REQUESTED);
    }
    return Optional.of(marked);
  }

  private static Map<String, String> marks(MetadataImage image) {
    ConfigurationImage marks = image.configs().resourceData().get(RESOURCE);
    return marks == null ? Map.of() : marks.data();
  }
}
