package dev.tidemark.controller.election;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the metadata offset of the last change of min.insync.replicas. The ELR (KIP-966) is
 * derived from the ISR and the min ISR. A leader that took a new ISR from an AlterPartition
 * response while still using the old min ISR could acknowledge records that ELR members lack. So a
 * leader may not change an ISR until it has applied the last change.
 */
public final class MinIsrChanges {
  private static final String KEY = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private final Map<String, Long> topics = new HashMap<>();
  private long clusterOffset;

  /**
   * A new active controller does not know the earlier changes, so it assumes one at the end of the
   * log.
   */
  public void onActive(MetadataImage image) {
    topics.clear();
    clusterOffset = image.provenance().lastContainedOffset();
  }

  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() != null) {
      for (Uuid id : delta.topicsDelta().deletedTopicIds()) {
        TopicImage topic = delta.topicsDelta().image().getTopic(id);
        if (topic != null) {
          topics.remove(topic.name());
        }
      }
    }
    if (delta.configsDelta() == null) {
      return;
    }
    long offset = image.provenance().lastContainedOffset();
    for (ConfigResource resource : delta.configsDelta().changes().keySet()) {
      if (!changesMinIsr(delta, image, resource)) {
        continue;
      }
      if (resource.type() == ConfigResource.Type.TOPIC) {
        topics.put(resource.name(), offset);
      } else {
        clusterOffset = offset;
      }
    }
  }

  /**
   * Whether the delta changes the resource's min ISR. False for a new topic, whose leader receives
   * the topic and its configs together.
   */
  private static boolean changesMinIsr(
      MetadataDelta delta, MetadataImage image, ConfigResource resource) {
    boolean isNew =
        resource.type() == ConfigResource.Type.TOPIC
            && delta.image().topics().getTopic(resource.name()) == null;
    String before = value(delta.image(), resource);
    String after = value(image, resource);
    return !isNew && (before == null ? after != null : !before.equals(after));
  }

  private static @Nullable String value(MetadataImage image, ConfigResource resource) {
    ConfigurationImage configs = image.configs().resourceData().get(resource);
    return configs == null ? null : configs.data().get(KEY);
  }

  /** The metadata offset that a leader of the topic must have applied. */
  public long neededOffset(String topic) {
    return Math.max(clusterOffset, topics.getOrDefault(topic, clusterOffset));
  }
}
