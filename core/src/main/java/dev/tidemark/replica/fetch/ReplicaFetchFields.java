package dev.tidemark.replica.fetch;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.AnnouncedRange;
import dev.tidemark.replica.CompactionNotice;
import dev.tidemark.replica.FetchPosition;
import dev.tidemark.replica.PurgeNotice;
import dev.tidemark.replica.ReplicaFetchResponse;
import dev.tidemark.replica.isr.FollowerFetch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the {@link PrivateField}s in a replica's Fetch request and response that keep a
 * follower's log from differing from the leader's.
 */
final class ReplicaFetchFields {

  private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;
  private static final int PURGED_BYTES = 2 * Long.BYTES + 1;

  private ReplicaFetchFields() {}

  static void addVerifiedOffset(FetchPartition partition, long offset) {
    PrivateField.VERIFIED_OFFSET.putLong(partition, offset);
  }

  static long verifiedOffsetIn(FetchPartition partition) {
    ByteBuffer field = PrivateField.VERIFIED_OFFSET.bufferIn(partition, Long.BYTES);
    return field == null ? FollowerFetch.NOT_COMPARABLE : field.getLong();
  }

  static void addMark(FetchPartition partition, CompactionMark mark) {
    if (mark.horizon() > 0) {
      PrivateField.COMPACTION_MARK.put(
          partition, mark.writeTo(ByteBuffer.allocate(CompactionMark.BYTES)).array());
    }
  }

  static CompactionMark markIn(FetchPartition partition) {
    ByteBuffer field = PrivateField.COMPACTION_MARK.bufferIn(partition, CompactionMark.BYTES);
    try {
      return field == null ? CompactionMark.NONE : CompactionMark.read(field);
    } catch (IllegalArgumentException e) {
      return CompactionMark.NONE;
    }
  }

  static @Nullable CompactionNotice compactionNoticeIn(PartitionData data) {
    ByteBuffer field = PrivateField.COMPACTION_NOTICE.bufferIn(data, CompactionState.BYTES + 1);
    try {
      return field == null
          ? null
          : new CompactionNotice(CompactionState.read(field), field.get() != 0);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  static void addTo(PartitionData data, ReplicaFetchResponse response) {
    AnnouncedRange range = response.range();
    if (!range.epochs().isEmpty()) {
      ByteBuffer field = ByteBuffer.allocate(range.epochs().size() * EPOCH_BYTES);
      range.epochs().forEach(one -> field.putInt(one.epoch()).putLong(one.startOffset()));
      PrivateField.RECORD_EPOCHS.put(data, field.array());
    }
    if (!range.arrivals().isEmpty()) {
      PrivateField.ARRIVALS.put(data, Arrival.toBytes(range.arrivals()));
    }
    PurgeNotice purged = response.purged();
    if (purged != null) {
      ByteBuffer field =
          ByteBuffer.allocate(PURGED_BYTES)
              .putLong(purged.mark().endOffset())
              .putLong(purged.mark().stamp())
              .put((byte) (purged.isCounted() ? 1 : 0));
      PrivateField.PURGE_NOTICE.put(data, field.array());
    }
    CompactionNotice compaction = response.compaction();
    if (compaction != null) {
      ByteBuffer field =
          compaction.leader().writeTo(ByteBuffer.allocate(CompactionState.BYTES + 1));
      PrivateField.COMPACTION_NOTICE.put(
          data, field.put((byte) (compaction.isMarkLost() ? 1 : 0)).array());
    }
    if (range.endOffset() < response.logEndOffset()) {
      PrivateField.RECORDS_END.putLong(data, range.endOffset());
    }
  }

  static void addReadPosition(PartitionData data, FollowerFetch position) {
    ByteBuffer field = ByteBuffer.allocate(EPOCH_BYTES);
    PrivateField.READ_POSITION.put(
        data, field.putLong(position.fetchOffset()).putInt(position.lastFetchedEpoch()).array());
  }

  /** The position at which a follower must be to accept {@code data}. */
  static FetchPosition readPositionIn(PartitionData data, FetchPosition requested) {
    ByteBuffer field = PrivateField.READ_POSITION.bufferIn(data, EPOCH_BYTES);
    return field == null ? requested : requested.at(field.getLong(), field.getInt());
  }

  static AnnouncedRange rangeIn(PartitionData data) {
    ByteBuffer field = PrivateField.RECORDS_END.bufferIn(data, Long.BYTES);
    long endOffset = field == null ? PrivateField.LOG_END_OFFSET.longIn(data, -1) : field.getLong();
    ByteBuffer arrivals = PrivateField.ARRIVALS.bufferIn(data, 0);
    return new AnnouncedRange(
        epochsIn(data),
        endOffset < 0 ? Long.MAX_VALUE : endOffset,
        arrivals == null ? List.of() : Arrival.readAll(arrivals));
  }

  private static List<EpochStart> epochsIn(PartitionData data) {
    ByteBuffer field = PrivateField.RECORD_EPOCHS.bufferIn(data, EPOCH_BYTES);
    if (field == null) {
      return List.of();
    }
    List<EpochStart> epochs = new ArrayList<>();
    while (field.remaining() >= EPOCH_BYTES) {
      epochs.add(new EpochStart(field.getInt(), field.getLong()));
    }
    return Collections.unmodifiableList(epochs);
  }

  static @Nullable PurgeNotice purgeNoticeIn(PartitionData data) {
    ByteBuffer field = PrivateField.PURGE_NOTICE.bufferIn(data, PURGED_BYTES);
    return field == null
        ? null
        : new PurgeNotice(new PurgeMark(field.getLong(), field.getLong()), field.get() != 0);
  }
}
