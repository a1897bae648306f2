package dev.tidemark.share;

import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.GroupConfigs;
import dev.tidemark.metadata.HiddenConfigs;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.ShareDefaults;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/** Derives each share group's {@link ShareSettings} from the metadata. Owned by shard 0. */
public final class ShareConfigs implements MetadataListener {
  private final GroupConfigs broker;
  private final ShareDefaults brokerDefaults;
  private final MetadataView view;
  private final ShareSettings defaults;

  /** Has only groups with configs of their own, so the metadata bounds its size. */
  private final Map<String, ShareSettings> parsed = new HashMap<>();

  /** The caller must add this to the listeners of {@code view}. */
  public ShareConfigs(GroupConfigs broker, ShareDefaults brokerDefaults, MetadataView view) {
    this.brokerDefaults = brokerDefaults;
    this.broker = broker;
    this.view = view;
    this.defaults = parse("default", Map.of(), false);
  }

  public ShareSettings of(String group) {
    ShareSettings known = parsed.get(group);
    if (known != null) {
      return known;
    }
    Map<String, String> own =
        view.image()
            .configs()
            .configMapForResource(new ConfigResource(ConfigResource.Type.GROUP, group));
    return own.isEmpty()
        ? defaults
        : parsed.computeIfAbsent(
            group, id -> parse(id, own, ClusterFeatures.hasDeadLetterQueues(view.image())));
  }

  private ShareSettings parse(String group, Map<String, String> own, boolean hasDeadLetterQueues) {
    Properties texts = new Properties();
    texts.putAll(brokerDefaults.groupConfigs());
    own.forEach((key, value) -> {
      if (key.startsWith("share.") || key.startsWith("errors.")) {
        texts.setProperty(key, value.trim());
      }
    });
    ShareGroupConfig share = broker.share();
    GroupConfig config =
        new GroupConfig(GroupConfig.evaluate(texts, group, broker.coordinator(), share));
    return new ShareSettings(
        config.shareRecordLockDurationMs().orElse(share.shareGroupRecordLockDurationMs()),
        config.shareDeliveryCountLimit().orElse(share.shareGroupDeliveryCountLimit()),
        config.sharePartitionMaxRecordLocks().orElse(share.shareGroupPartitionMaxRecordLocks()),
        config.shareRenewAcknowledgeEnable().orElse(true),
        config.shareIsolationLevel().orElseThrow() == IsolationLevel.READ_COMMITTED,
        texts.getProperty(GroupConfig.SHARE_AUTO_OFFSET_RESET_CONFIG),
        hasDeadLetterQueues ? config.errorsDLQTopicName() : "",
        config.errorsDLQCopyRecordEnable(),
        brokerDefaults.keepsFailed());
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (HiddenConfigs.changesOtherConfigs(delta) || delta.featuresDelta() != null) {
      parsed.clear();
    }
  }
}
