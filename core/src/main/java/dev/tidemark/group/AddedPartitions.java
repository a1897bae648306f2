package dev.tidemark.group;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.field.PrivateField;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordHelpers;
import org.apache.kafka.coordinator.group.OffsetAndMetadata;
import org.apache.kafka.coordinator.group.ShardGroupCoordinator.StoredOffsets;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.image.TopicsImage;

/**
 * Tells which partitions were added to a topic after a group began to read it. The group starts
 * those at offset 0, where a client would otherwise start at the end.
 *
 * <p>Each stored offset carries the number of partitions that its group is known to have met, so
 * the next coordinator finds what the last one has missed. See
 * docs/internals/decisions/0074-a-group-skips-nothing.md.
 */
final class AddedPartitions {
  private static final short FIRST_VALUE_VERSION_WITH_TAGS = 4;

  /** Clients learn of a new partition within five minutes by default. */
  private static final long RECENT_MS = 300_000;

  /** A group's place in a topic. */
  record Reader(String group, String topic) {}

  /** {@code isStored} is false if the group's offsets come from a release that stored no count. */
  private record Known(int count, boolean isStored) {}

  private record Growth(Uuid topicId, int countBefore, long atMs) {}

  private final MetadataView view;
  private final List<Growth> growths = new ArrayList<>();
  private final boolean isEnabled;

  /** Concurrent, since a {@link Detour} writes offsets too. */
  private final Map<Reader, Known> known = new ConcurrentHashMap<>();

  /** The first partition count of each topic that has grown since this broker started. */
  private final Map<Uuid, Integer> firstCounts = new ConcurrentHashMap<>();

  /** Unless {@code isEnabled}, no partition is new to any group. */
  AddedPartitions(MetadataView view, boolean isEnabled) {
    this.isEnabled = isEnabled;
    this.view = view;
  }

  /** Returns the topics that have grown, with their earlier partition counts. */
  Map<String, Integer> onTopicsChanged(TopicsDelta delta, TopicsImage topics, long nowMs) {
    delta.deletedTopicIds().forEach(firstCounts::remove);
    Map<String, Integer> grown = new TreeMap<>();
    for (Uuid id : delta.changedTopics().keySet()) {
      TopicImage before = delta.image().getTopic(id);
      TopicImage now = topics.getTopic(id);
      int count = before == null ? 0 : before.partitions().size();
      if (isEnabled && count > 0 && now != null && now.partitions().size() > count) {
        firstCounts.putIfAbsent(id, count);
        grown.put(now.name(), count);
        growths.add(new Growth(id, count, nowMs));
      }
    }
    growths.removeIf(one -> nowMs - one.atMs() > RECENT_MS);
    return grown;
  }

  /**
   * The same for the last minutes, in which a group may have had no coordinator. A group without
   * offsets has no count that would tell.
   */
  Map<String, Integer> recentlyGrown(long nowMs) {
    Map<String, Integer> grown = new TreeMap<>();
    for (Growth one : growths) {
      TopicImage topic = view.image().topics().getTopic(one.topicId());
      if (topic != null && nowMs - one.atMs() <= RECENT_MS) {
        grown.putIfAbsent(topic.name(), one.countBefore());
      }
    }
    return grown;
  }

  void onLoaded(OffsetCommitKey key, OffsetCommitValue value) {
    TopicImage topic = view.image().topics().getTopic(key.topic());
    if (topic == null || StaleOffsets.isDeleted(topic, value.topicId())) {
      return;
    }
    Reader reader = new Reader(key.group(), key.topic());
    int stored = (int) PrivateField.KNOWN_PARTITIONS.longIn(value, -1);
    if (stored < 0) {
      int first = firstCounts.getOrDefault(topic.id(), topic.partitions().size());
      known.putIfAbsent(reader, new Known(first, false));
    } else {
      known.merge(
          reader,
          new Known(stored, true),
          (old, one) -> old.isStored() && old.count() > one.count() ? old : one);
    }
  }

  /** Adds the count to an offset that is about to be stored. */
  void onWrite(OffsetCommitKey key, OffsetCommitValue value, short version) {
    Known count =
        known.computeIfAbsent(
            new Reader(key.group(), key.topic()), one -> new Known(countOf(one.topic()), true));
    if (isEnabled
        && version >= FIRST_VALUE_VERSION_WITH_TAGS
        && !PrivateField.KNOWN_PARTITIONS.isIn(value)) {
      PrivateField.KNOWN_PARTITIONS.putLong(value, count.count());
    }
  }

  /**
   * A group that had subscribed when the topic had {@code count} partitions may have no offsets.
   */
  void onSubscribed(Reader reader, int count) {
    known.putIfAbsent(reader, new Known(count, true));
  }

  /** Call once the offsets from {@link #addStartOffsets} are committed. */
  void onStarted(Reader reader, int count) {
    known.computeIfPresent(reader, (_, old) -> new Known(Math.max(count, old.count()), true));
  }

  void forget(Reader reader) {
    known.remove(reader);
  }

  void forgetGroups(Predicate<String> groups) {
    known.keySet().removeIf(reader -> groups.test(reader.group()));
  }

  /** The partitions from this index on are new to the group, if it has no offsets in them. */
  int firstAdded(Reader reader) {
    Known count = known.get(reader);
    return count == null || !isEnabled ? Integer.MAX_VALUE : count.count();
  }

  /** The readers among these groups whose topics have partitions that are new to them. */
  List<Reader> behind(Predicate<String> groups) {
    return known.keySet().stream()
        .filter(
            reader -> groups.test(reader.group()) && firstAdded(reader) < countOf(reader.topic()))
        .sorted(Comparator.comparing(Reader::group).thenComparing(Reader::topic))
        .toList();
  }

  /**
   * Adds the records that give a group offset 0 in its added partitions, and returns the count that
   * is known once they are committed. Each counts the partitions up to its own, so any prefix of
   * them may be committed. They end before a partition that has only an open transaction's offset,
   * since a later record would win over that one.
   */
  int addStartOffsets(
      Reader reader,
      TopicImage topic,
      StoredOffsets stored,
      long nowMs,
      List<CoordinatorRecord> records) {
    var start =
        new OffsetAndMetadata(0, OptionalInt.empty(), "", nowMs, OptionalLong.empty(), topic.id());
    for (int partition = firstAdded(reader); partition < topic.partitions().size(); partition++) {
      if (stored.isCommitted().test(partition)) {
        continue;
      } else if (stored.isPending().test(partition)) {
        return partition;
      }
      CoordinatorRecord record =
          GroupCoordinatorRecordHelpers.newOffsetCommitRecord(
              reader.group(), reader.topic(), partition, start);
      PrivateField.KNOWN_PARTITIONS.putLong(record.value().message(), partition + 1L);
      records.add(record);
    }
    return topic.partitions().size();
  }

  private int countOf(String topic) {
    TopicImage image = view.image().topics().getTopic(topic);
    return image == null ? Integer.MAX_VALUE : image.partitions().size();
  }
}
