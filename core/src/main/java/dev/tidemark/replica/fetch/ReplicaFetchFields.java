package dev.tidemark.replica.fetch;

import dev.tidemark.log.EpochStart;
import dev.tidemark.log.PurgeMark;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.replica.AnnouncedRange;
import dev.tidemark.replica.FollowerFetch;
import dev.tidemark.replica.PurgeNotice;
import dev.tidemark.replica.ReplicaFetchResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * The tagged fields of a replica's Fetch that keep two logs from differing. Kafka and earlier
 * releases skip them. Numbers are big-endian.
 */
final class ReplicaFetchFields {
  /** In the request: int64. */
  private static final int VERIFIED_OFFSET_TAG = 10_042;

  /** In the response: int32 epoch and int64 start offset for each epoch of the records. */
  private static final int EPOCHS_TAG = 10_042;

  /** In the response: int64 end offset, int64 stamp, int8 counted flag. */
  private static final int PURGED_TAG = 10_043;

  /** In the response: int64 end offset of the records, if that is below the log end offset. */
  private static final int RECORDS_END_TAG = 10_044;

  private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;
  private static final int PURGED_BYTES = 2 * Long.BYTES + 1;

  private ReplicaFetchFields() {}

  static void addVerifiedOffset(FetchPartition partition, long offset) {
    byte[] field = ByteBuffer.allocate(Long.BYTES).putLong(offset).array();
    partition.unknownTaggedFields().add(new RawTaggedField(VERIFIED_OFFSET_TAG, field));
  }

  static long verifiedOffsetIn(FetchPartition partition) {
    ByteBuffer field = find(partition, VERIFIED_OFFSET_TAG, Long.BYTES);
    return field == null ? FollowerFetch.NOT_COMPARABLE : field.getLong();
  }

  /** Must be called after all other tagged fields were added, as tags ascend. */
  static void addTo(PartitionData data, ReplicaFetchResponse response) {
    AnnouncedRange range = response.range();
    if (!range.epochs().isEmpty()) {
      ByteBuffer field = ByteBuffer.allocate(range.epochs().size() * EPOCH_BYTES);
      range.epochs().forEach(one -> field.putInt(one.epoch()).putLong(one.startOffset()));
      data.unknownTaggedFields().add(new RawTaggedField(EPOCHS_TAG, field.array()));
    }
    PurgeNotice purged = response.purged();
    if (purged != null) {
      ByteBuffer field =
          ByteBuffer.allocate(PURGED_BYTES)
              .putLong(purged.mark().endOffset())
              .putLong(purged.mark().stamp())
              .put((byte) (purged.isCounted() ? 1 : 0));
      data.unknownTaggedFields().add(new RawTaggedField(PURGED_TAG, field.array()));
    }
    if (range.endOffset() < response.logEndOffset()) {
      byte[] field = ByteBuffer.allocate(Long.BYTES).putLong(range.endOffset()).array();
      data.unknownTaggedFields().add(new RawTaggedField(RECORDS_END_TAG, field));
    }
  }

  static AnnouncedRange rangeIn(PartitionData data) {
    ByteBuffer field = find(data, RECORDS_END_TAG, Long.BYTES);
    long endOffset = field == null ? FetchedPartitionData.logEndOffsetOf(data) : field.getLong();
    return new AnnouncedRange(epochsIn(data), endOffset < 0 ? Long.MAX_VALUE : endOffset);
  }

  private static List<EpochStart> epochsIn(PartitionData data) {
    ByteBuffer field = find(data, EPOCHS_TAG, EPOCH_BYTES);
    if (field == null) {
      return List.of();
    }
    List<EpochStart> epochs = new ArrayList<>();
    while (field.remaining() >= EPOCH_BYTES) {
      epochs.add(new EpochStart(field.getInt(), field.getLong()));
    }
    return epochs;
  }

  static @Nullable PurgeNotice purgeNoticeIn(PartitionData data) {
    ByteBuffer field = find(data, PURGED_TAG, PURGED_BYTES);
    return field == null
        ? null
        : new PurgeNotice(new PurgeMark(field.getLong(), field.getLong()), field.get() != 0);
  }

  private static @Nullable ByteBuffer find(Message message, int tag, int minBytes) {
    for (RawTaggedField field : message.unknownTaggedFields()) {
      if (field.tag() == tag && field.size() >= minBytes) {
        return ByteBuffer.wrap(field.data());
      }
    }
    return null;
  }
}
