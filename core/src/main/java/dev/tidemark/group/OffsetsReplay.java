package dev.tidemark.group;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/**
 * Replays a partition of {@code __consumer_offsets} outside its coordinator, and keeps only the
 * committed offsets.
 */
public final class OffsetsReplay {
  private final Map<Key, Commit> committed = new LinkedHashMap<>();
  private final Map<Long, Map<Key, Commit>> pendingByProducer = new HashMap<>();
  private final BatchHeader header = new BatchHeader();

  // A cluster may have a million offsets, but has few names and ids.
  private final Map<String, String> names = new HashMap<>();
  private final Map<Uuid, Uuid> topicIds = new HashMap<>();

  /** A group's partition. */
  public record Key(String group, String topic, int partition) {}

  /** A committed offset, and the offset of its own record. */
  public record Commit(Key key, Uuid topicId, long offset, String metadata, long recordOffset) {
    /** Release 0.1.0 stored no topic id. */
    public boolean isFor(Uuid id) {
      return topicId.equals(id) || topicId.equals(Uuid.ZERO_UUID);
    }
  }

  /** Takes the partition's next batch. */
  public void replay(ByteBuffer batch) {
    header.wrap(batch, 0);
    if (!header.isControl()) {
      BatchRecords.forEachRecord(
          batch, 0, (offset, timestampMs, key, value, headers) -> replay(offset, key, value));
      return;
    }
    BatchRecords.EndMarker marker = BatchRecords.endMarker(batch, 0);
    Map<Key, Commit> ended = marker == null ? null : pendingByProducer.remove(header.producerId());
    if (marker != null && marker.commit() && ended != null) {
      commit(ended, committed);
    }
  }

  private void replay(long offset, @Nullable ByteBuffer keyBytes, @Nullable ByteBuffer value) {
    if (keyBytes == null || keyBytes.getShort() != CoordinatorRecordType.OFFSET_COMMIT.id()) {
      return;
    }
    var stored = new OffsetCommitKey(new ByteBufferAccessor(keyBytes), (short) 0);
    Key key =
        new Key(shared(names, stored.group()), shared(names, stored.topic()), stored.partition());
    if (value == null) {
      committed.remove(key);
      pendingByProducer.values().forEach(pending -> pending.remove(key));
      return;
    }
    short version = value.getShort();
    var read = new OffsetCommitValue(new ByteBufferAccessor(value), version);
    String metadata = read.metadata().isEmpty() ? "" : read.metadata();
    Commit commit =
        new Commit(key, shared(topicIds, read.topicId()), read.offset(), metadata, offset);
    if (header.isTransactional()) {
      pendingByProducer
          .computeIfAbsent(header.producerId(), any -> new LinkedHashMap<>())
          .put(key, commit);
    } else {
      committed.put(key, commit);
    }
  }

  private static <T> T shared(Map<T, T> known, T value) {
    return known.computeIfAbsent(value, any -> value);
  }

  /** As in the coordinator, a transaction does not replace a commit that was appended later. */
  private static void commit(Map<Key, Commit> pending, Map<Key, Commit> into) {
    pending.forEach((key, commit) ->
        into.merge(
            key, commit, (one, other) -> one.recordOffset > other.recordOffset ? one : other));
  }

  /** The offsets so far, with those of the open transactions of these producers. */
  public Collection<Commit> offsets(List<Long> committedProducers) {
    Map<Key, Commit> all = new LinkedHashMap<>(committed);
    committedProducers.forEach(id -> commit(pendingByProducer.getOrDefault(id, Map.of()), all));
    return all.values();
  }
}
