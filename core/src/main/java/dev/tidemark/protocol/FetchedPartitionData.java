package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * Accessors for a partition in a Fetch response between replicas: the records as bytes, and
 * Tidemark's tagged fields such as the leader's log end offset, which Kafka's brokers and clients
 * skip.
 */
public final class FetchedPartitionData {
  /** The tag of the leader's log end offset: eight bytes, big-endian. */
  static final int LOG_END_OFFSET_TAG = 10_000;

  // Flags, whose fields are empty.
  private static final int EPOCH_VERIFIED_TAG = 10_040;
  private static final int FINAL_END_TAG = 10_041;

  private FetchedPartitionData() {}

  /** Returns the records of a received response, or null if it has none. */
  public static @Nullable ByteBuffer recordsOf(PartitionData data) {
    BaseRecords records = data.records();
    return records == null || records.sizeInBytes() == 0
        ? null
        : ((MemoryRecords) records).buffer();
  }

  /** Adds the leader's log end offset. */
  public static PartitionData withLogEndOffset(PartitionData data, long logEndOffset) {
    data.unknownTaggedFields()
        .add(
            new RawTaggedField(
                LOG_END_OFFSET_TAG,
                ByteBuffer.allocate(Long.BYTES).putLong(0, logEndOffset).array()));
    return data;
  }

  /** Returns the leader's log end offset, or -1 if the field is absent. */
  public static long logEndOffsetOf(PartitionData data) {
    List<RawTaggedField> fields = data.unknownTaggedFields();
    for (RawTaggedField field : fields) {
      if (field.tag() == LOG_END_OFFSET_TAG && field.size() == Long.BYTES) {
        return ByteBuffer.wrap(field.data()).getLong();
      }
    }
    return -1;
  }

  /**
   * Marks that the leader verified the follower's last epoch although it has deleted those records.
   */
  public static void markEpochVerified(PartitionData data) {
    data.unknownTaggedFields().add(new RawTaggedField(EPOCH_VERIFIED_TAG, new byte[0]));
  }

  /** See {@link #markEpochVerified}. */
  public static boolean isEpochVerified(PartitionData data) {
    return has(data, EPOCH_VERIFIED_TAG);
  }

  /**
   * Marks that the leader appends nothing more in its epoch. Must be added last, as tags ascend.
   */
  public static void markFinalEnd(PartitionData data) {
    data.unknownTaggedFields().add(new RawTaggedField(FINAL_END_TAG, new byte[0]));
  }

  /** See {@link #markFinalEnd}. */
  public static boolean isFinalEnd(PartitionData data) {
    return has(data, FINAL_END_TAG);
  }

  private static boolean has(PartitionData data, int tag) {
    for (RawTaggedField field : data.unknownTaggedFields()) {
      if (field.tag() == tag) {
        return true;
      }
    }
    return false;
  }
}
