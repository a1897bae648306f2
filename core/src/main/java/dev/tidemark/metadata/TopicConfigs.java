package dev.tidemark.metadata;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.protocol.TopicLink;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.ConfigurationsDelta;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Derives each topic's effective config from cluster metadata and server.properties. Owned by the
 * data shard. Topics without overrides share one object, so that thousands of topics need no extra
 * memory.
 */
public final class TopicConfigs {
  private static final String PRODUCER_ID_EXPIRATION_MS = "producer.id.expiration.ms";

  private final EffectiveConfigs configs;
  private final int producerIdExpirationMs;
  private @Nullable EffectiveTopicConfig shared;

  /** {@code properties} is the content of server.properties. */
  public TopicConfigs(int nodeId, Map<String, String> properties, int producerIdExpirationMs) {
    this.configs = new EffectiveConfigs(nodeId, properties);
    this.producerIdExpirationMs = producerIdExpirationMs;
  }

  /** The effective config of a topic under {@code image}. */
  public EffectiveTopicConfig of(MetadataImage image, String topic) {
    EffectiveTopicConfig effective = shared;
    if (effective == null) {
      effective = deriveShared(image);
      shared = effective;
    }
    for (Map.Entry<String, String> config : EffectiveConfigs.builtInOverrides(topic).entrySet()) {
      effective = effective.with(config.getKey(), config.getValue());
    }
    ConfigurationImage own =
        image.configs().resourceData().get(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    if (own != null) {
      for (Map.Entry<String, String> config : own.data().entrySet()) {
        effective = effective.with(config.getKey(), config.getValue());
      }
      effective = withSourcesRetention(effective, own.data());
    }
    return effective;
  }

  /**
   * Keeps a link's copies for as long as the source does, whose tidemark.retention.time may be
   * hidden or not copied yet. A source that goes by timestamps loses nothing by that, since a
   * mirror follows its deletions. After a promotion, only the topic's own value overrides it.
   */
  private static EffectiveTopicConfig withSourcesRetention(
      EffectiveTopicConfig effective, Map<String, String> own) {
    TopicLink link = TopicLink.of(own);
    if (link.isMirror()) {
      return effective.withLog(effective.log().withRetentionByArrival(true));
    }
    return link.isPromoted() && !own.containsKey(LogConfig.RETENTION_TIME)
        ? effective.withLog(effective.log().withCopiedBelowEpoch(link.firstEpoch()))
        : effective;
  }

  /**
   * Returns the topics whose config must be derived again. Call before {@link #of} is used with the
   * new image.
   */
  public Changed onMetadataUpdate(MetadataDelta delta) {
    ConfigurationsDelta changes = delta.configsDelta();
    if (changes == null) {
      return Changed.NOTHING;
    }
    boolean all = false;
    Set<String> topics = new TreeSet<>();
    for (ConfigResource resource : changes.changes().keySet()) {
      if (resource.type() == ConfigResource.Type.BROKER) {
        all |= !BackupKeys.isOnlyChange(delta, resource);
      } else if (resource.type() == ConfigResource.Type.TOPIC) {
        topics.add(resource.name());
      }
    }
    if (all) {
      shared = null;
    }
    return new Changed(all, topics);
  }

  /**
   * The topics whose config may have changed.
   *
   * @param all whether every topic is affected
   * @param topics the affected topics, sorted; some may be deleted
   */
  public record Changed(boolean all, Set<String> topics) {
    static final Changed NOTHING = new Changed(false, Set.of());
  }

  private EffectiveTopicConfig deriveShared(MetadataImage image) {
    EffectiveTopicConfig effective = EffectiveTopicConfig.defaults();
    effective =
        effective.withLog(
            effective.log().withProducerIdExpirationMs(producerIdExpirationMs(image)));
    for (String key : EffectiveTopicConfig.keys()) {
      List<EffectiveConfigs.Level> levels = configs.ofTopic(image, null, key);
      if (!levels.isEmpty()) {
        effective = effective.with(key, levels.get(0).value());
      }
    }
    return effective;
  }

  private int producerIdExpirationMs(MetadataImage image) {
    List<EffectiveConfigs.Level> levels = configs.ofBroker(image, PRODUCER_ID_EXPIRATION_MS);
    return levels.isEmpty() ? producerIdExpirationMs : Integer.parseInt(levels.get(0).value());
  }
}
