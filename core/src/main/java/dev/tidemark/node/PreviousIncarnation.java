package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.logdir.BrokerEpochFiles;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.BrokerLifecycle;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.protocol.SyncedTopicsField;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Determines how much of the previous incarnation's data the log directories still hold. The controller uses this to decide which replicas stay eligible (KIP-966).
 *
 * @param metadataEndOffset the end offset of the local metadata log before this node fetched anything
 */
record PreviousIncarnation(
    List<LogDirectory> folders, long metadataEndOffset, BrokerConfig settings)
    implements BrokerLifecycle.History {
  @Override
  public void describe(
      BrokerRegistration previous, MetadataImage image, BrokerRegistrationRequestData request) {
    if (settings.cluster().isAlone()) {
      // A standalone broker stores no epoch, and starts new leader epochs after every crash.
      if (folders.stream().allMatch(LogDirectory::cleanStop)) {
        request.setPreviousBrokerEpoch(previous.epoch());
      }
      return;
    }
    List<LogDirectory> used =
        folders.stream()
            .filter(folder -> previous.directories().contains(folder.directoryId()))
            .toList();
    if (used.size() < previous.directories().size()
        || !used.stream().allMatch(folder -> wasLastUsedBy(folder, previous))) {
      return;
    }
    List<LogDirectory> lostPageCache =
        used.stream().filter(folder -> !folder.cleanStop() && !folder.isSameBoot()).toList();
    if (lostPageCache.isEmpty()) {
      request.setPreviousBrokerEpoch(previous.epoch());
    } else {
      Set<Uuid> synced = new HashSet<>(lostPageCache.get(0).storedEpoch().syncedTopics());
      lostPageCache.forEach(folder -> synced.retainAll(folder.storedEpoch().syncedTopics()));
      // The file is written in the background and may have missed the last config change.
      TopicConfigs configs =
          new TopicConfigs(settings.nodeId(), settings.texts(), settings.producerIdExpirationMs());
      synced.removeIf(id -> !syncs(configs, image, id));
      SyncedTopicsField.put(request, synced);
    }
  }

  private boolean wasLastUsedBy(LogDirectory folder, BrokerRegistration previous) {
    long stored = folder.storedEpoch().brokerEpoch();
    // A broker epoch is the offset of its registration, which an older backup does not contain.
    return stored == BrokerEpochFiles.NO_EPOCH
        ? previous.epoch() < metadataEndOffset
        : stored == previous.epoch();
  }

  private static boolean syncs(TopicConfigs configs, MetadataImage image, Uuid topicId) {
    TopicImage topic = image.topics().getTopic(topicId);
    return topic != null && configs.of(image, topic.name()).log().syncBeforeAck();
  }
}
