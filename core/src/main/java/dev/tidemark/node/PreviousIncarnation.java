package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.BrokerLifecycle;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.SyncedTopicsField;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Determines how much of the previous incarnation's data the log directories still hold. The
 * controller uses this to decide which replicas stay eligible (KIP-966).
 *
 * @param metadataEndOffset the end offset of the local metadata log before this node fetched
 *     anything
 */
record PreviousIncarnation(
    List<LogDirectory> logDirs, long metadataEndOffset, boolean isRestored, BrokerConfig config)
    implements BrokerLifecycle.History {
  @Override
  public void describe(
      BrokerRegistration previous, MetadataImage image, BrokerRegistrationRequestData request) {
    if (isRestored) {
      PrivateField.RESTORED.putFlag(request);
    }
    if (config.cluster().isStandalone()) {
      // A standalone broker stores no epoch, and starts new leader epochs after every crash.
      if (logDirs.stream().allMatch(LogDirectory::cleanShutdown)) {
        request.setPreviousBrokerEpoch(previous.epoch());
      }
      return;
    }
    List<LogDirectory> used =
        logDirs.stream()
            .filter(logDir -> previous.directories().contains(logDir.directoryId()))
            .toList();
    if (used.size() < previous.directories().size() || !wereLastUsedBy(used, previous)) {
      return;
    }
    List<LogDirectory> lostPageCache =
        used.stream()
            .filter(logDir -> !logDir.cleanShutdown() && !logDir.isSameBoot() && !logDir.isNew())
            .toList();
    if (lostPageCache.isEmpty()) {
      request.setPreviousBrokerEpoch(previous.epoch());
    } else {
      Set<Uuid> synced = new HashSet<>(lostPageCache.get(0).storedEpoch().syncedTopics());
      lostPageCache.forEach(logDir -> synced.retainAll(logDir.storedEpoch().syncedTopics()));
      // The file that lists the synced topics is written in the background, so it may not reflect
      // the last config change.
      TopicConfigs configs =
          new TopicConfigs(config.nodeId(), config.texts(), config.producerIdExpirationMs());
      synced.removeIf(id -> !syncs(configs, image, id));
      SyncedTopicsField.put(request, synced);
    }
  }

  private boolean wereLastUsedBy(List<LogDirectory> used, BrokerRegistration previous) {
    if (used.stream().allMatch(logDir -> hasRecordOf(logDir, previous))) {
      return true;
    }
    // Without a stored epoch, check that the local metadata log contains the previous registration,
    // whose offset is the broker epoch. A log restored from an older backup does not. If only some
    // directories lack an epoch, those are older than the others.
    return previous.epoch() < metadataEndOffset
        && used.stream()
            .allMatch(logDir -> logDir.storedEpoch().brokerEpoch() == BrokerEpochFiles.NO_EPOCH);
  }

  private static boolean hasRecordOf(LogDirectory logDir, BrokerRegistration previous) {
    return logDir.storedEpoch().brokerEpoch() == previous.epoch()
        || logDir.wasLeftEarlyBy(previous.incarnationId());
  }

  private static boolean syncs(TopicConfigs configs, MetadataImage image, Uuid topicId) {
    TopicImage topic = image.topics().getTopic(topicId);
    return topic != null && configs.of(image, topic.name()).log().syncBeforeAck();
  }
}
