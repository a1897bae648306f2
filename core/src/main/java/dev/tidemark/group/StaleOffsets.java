package dev.tidemark.group;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.share.generated.ShareSnapshotKey;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;
import org.jspecify.annotations.Nullable;

/**
 * Finds, during one load, the offsets of topics that were deleted while no coordinator was active.
 *
 * <p>If an offset's topic is missing from the metadata image, the topic was deleted. It cannot have
 * been created after the image: the previous coordinator would then have resigned before it saw the
 * topic, and so could not have stored the offset.
 */
final class StaleOffsets {
  private final Set<OffsetCommitKey> stale = new LinkedHashSet<>();
  private final Set<Uuid> sharedTopics = new TreeSet<>();

  /** Returns the record to replay: a tombstone in place of a stale offset. */
  CoordinatorRecord filter(CoordinatorRecord record, TopicsImage topics) {
    if (record.key() instanceof OffsetCommitKey key) {
      if (record.value() != null
          && record.value().message() instanceof OffsetCommitValue value
          && isDeleted(topics.getTopic(key.topic()), value.topicId())) {
        stale.add(key);
        return CoordinatorRecord.tombstone(key);
      }
      stale.remove(key);
    } else if (record.key() instanceof ShareSnapshotKey key) {
      addIfDeleted(key.topicId(), topics);
    } else if (record.value() != null
        && record.value().message() instanceof ShareGroupStatePartitionMetadataValue value) {
      value.initializingTopics().forEach(topic -> addIfDeleted(topic.topicId(), topics));
      value.initializedTopics().forEach(topic -> addIfDeleted(topic.topicId(), topics));
      value.deletingTopics().forEach(topic -> addIfDeleted(topic.topicId(), topics));
    }
    return record;
  }

  /**
   * Whether the topic was deleted, and possibly recreated. A zero id matches any topic of that
   * name, because Tidemark 0.1.0 stored no topic id for commits by name.
   */
  static boolean isDeleted(@Nullable TopicImage topic, Uuid id) {
    return topic == null || !(id.equals(Uuid.ZERO_UUID) || id.equals(topic.id()));
  }

  /** The tombstones to append to the log for the stale offsets. */
  List<CoordinatorRecord> tombstones() {
    return stale.stream().map(CoordinatorRecord::tombstone).toList();
  }

  private void addIfDeleted(Uuid topicId, TopicsImage topics) {
    if (topics.getTopic(topicId) == null) {
      sharedTopics.add(topicId);
    }
  }

  /** The deleted topics in which a share group may still have state. */
  Set<Uuid> sharedTopics() {
    return sharedTopics;
  }
}
