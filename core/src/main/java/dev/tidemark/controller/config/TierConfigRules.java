package dev.tidemark.controller.config;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.TierConfig;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.ConfigRules;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMarks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** The rules for a topic's tiering configs. Throws {@link RejectedException}. */
public final class TierConfigRules {
  private static final String ENABLE = TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG;
  private static final long DEFAULT_RETENTION_MS = LogConfig.defaults().retentionMs();

  private final MetadataImage image;
  private final EffectiveConfigs configs;

  public TierConfigRules(MetadataImage image, EffectiveConfigs configs) {
    this.image = image;
    this.configs = configs;
  }

  public static boolean isEnabledIn(Map<String, ? extends @Nullable String> topicConfigs) {
    return isTrue(topicConfigs.get(ENABLE));
  }

  private static boolean isTrue(@Nullable String value) {
    return value != null && Boolean.parseBoolean(value.trim());
  }

  public void onCreate(String topic, Map<String, String> own) {
    if (isEnabledIn(own)) {
      checkEnabling(topic);
      checkValues(own);
    }
  }

  /** Returns the records that give up the history, if the change turns tiering off. */
  List<ApiMessageAndVersion> onAlter(
      TopicImage topic, Map<String, String> current, Map<String, @Nullable String> proposed) {
    if (isEnabledIn(proposed)) {
      if (!isEnabledIn(current)) {
        checkEnabling(topic.name());
      }
      checkValues(proposed);
      return List.of();
    }
    if (!isEnabledIn(current)) {
      return List.of();
    }
    if (!isTrue(proposed.get(TopicConfig.REMOTE_LOG_DELETE_ON_DISABLE_CONFIG))) {
      throw invalid(
          "Disabling %s deletes the history of %s in the bucket. To do that, also set %s=true. To keep it and stop uploading, set %s=true instead."
              .formatted(
                  ENABLE,
                  topic.name(),
                  TopicConfig.REMOTE_LOG_DELETE_ON_DISABLE_CONFIG,
                  TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG));
    }
    List<ApiMessageAndVersion> records = new ArrayList<>();
    TierMarks.of(image, topic.id())
        .forEach((partition, mark) ->
            records.add(TierMarks.record(topic.id(), partition, mark.restartedAt(-1).next())));
    return Collections.unmodifiableList(records);
  }

  private void checkEnabling(String topic) {
    ClusterFeatures.requireLevelOf(image, ENABLE);
    if (Topic.isInternal(topic)) {
      throw invalid("%s is an internal topic, which cannot be tiered.".formatted(topic));
    }
    if (RemoteKeys.location(configs, image) == null) {
      throw invalid(
          "%s needs a bucket. Set %s=s3://BUCKET/PREFIX on the cluster, or in server.properties of every node."
              .formatted(ENABLE, RemoteKeys.URL));
    }
  }

  private void checkValues(Map<String, ? extends @Nullable String> own) {
    if (ConfigRules.split(valueOf(own, TopicConfig.CLEANUP_POLICY_CONFIG, ""))
        .contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      throw invalid(
          "A compacted topic cannot be tiered. Set %s=delete, or leave %s off."
              .formatted(TopicConfig.CLEANUP_POLICY_CONFIG, ENABLE));
    }
    checkLocal(
        own,
        TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG,
        TopicConfig.RETENTION_MS_CONFIG,
        DEFAULT_RETENTION_MS);
    checkLocal(
        own, TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG, TopicConfig.RETENTION_BYTES_CONFIG, -1);
  }

  private void checkLocal(
      Map<String, ? extends @Nullable String> own,
      String localKey,
      String totalKey,
      long totalDefault) {
    long local = Long.parseLong(valueOf(own, localKey, Long.toString(TierConfig.AS_TOTAL)));
    long total = Long.parseLong(valueOf(own, totalKey, Long.toString(totalDefault)));
    if (local == TierConfig.AS_TOTAL || local == total) {
      return;
    }
    if (total >= 0 && (local < 0 || local > total)) {
      throw invalid(
          "%s=%d exceeds %s=%d. Lower the first, or raise the second."
              .formatted(localKey, local, totalKey, total));
    }
    if (isTrue(own.get(TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG))) {
      throw invalid(
          "With %s=true, new records stay on the disks until %s. Set %s=-2."
              .formatted(TopicConfig.REMOTE_LOG_COPY_DISABLE_CONFIG, totalKey, localKey));
    }
  }

  private String valueOf(Map<String, ? extends @Nullable String> own, String key, String absent) {
    String value = own.get(key);
    if (value != null) {
      return value.trim();
    }
    List<EffectiveConfigs.Level> levels = configs.ofTopic(image, null, key);
    return levels.isEmpty() ? absent : levels.get(0).value();
  }

  private static RejectedException invalid(String message) {
    return new RejectedException(Errors.INVALID_CONFIG, message);
  }
}
