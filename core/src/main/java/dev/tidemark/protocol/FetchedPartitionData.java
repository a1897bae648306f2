package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Gives the records of a partition in a Fetch response as bytes. */
public final class FetchedPartitionData {

  private FetchedPartitionData() {}

  /** Returns the records of a received response, or null if it has none. */
  public static @Nullable ByteBuffer recordsOf(PartitionData data) {
    BaseRecords records = data.records();
    return records == null || records.sizeInBytes() == 0
        ? null
        : ((MemoryRecords) records).buffer();
  }

  /** Replaces the records with a copy in the heap, which outlasts the response's frame. */
  public static void copyRecords(PartitionData data) {
    ByteBuffer records = recordsOf(data);
    if (records != null) {
      data.setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(Utils.toArray(records))));
    }
  }
}
