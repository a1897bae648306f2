package dev.tidemark.server.registry;

import static java.util.Objects.requireNonNullElse;

import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.schemas.store.SchemaLog.Entry;
import dev.tidemark.schemas.store.SchemaLog.Page;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/** Reads the records of {@code _schemas} from a Fetch response. */
final class FetchedPages {
  static final int FETCH_BYTES = 1 << 20;

  private FetchedPages() {}

  /** {@code lastEpoch} is that of the batch before {@code offset}. */
  static Page of(FetchResponseData.PartitionData data, long offset, int lastEpoch)
      throws IOException {
    ByteBuffer batches =
        requireNonNullElse(FetchedPartitionData.recordsOf(data), ByteBuffer.allocate(0));
    List<Entry> entries = new ArrayList<>();
    long next = offset;
    int epoch = lastEpoch;
    long seen = 0;
    for (RecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
      if (!batch.isValid()) {
        throw new IOException(
            "the batch at offset " + batch.baseOffset() + " is damaged; run 'tidemark verify'");
      }
      for (Record record : batch) {
        seen += record.offset() >= offset ? 1 : 0;
        if (record.offset() >= offset && record.hasKey() && !batch.isControlBatch()) {
          entries.add(
              new Entry(
                  Utils.utf8(record.key()), record.hasValue() ? Utils.utf8(record.value()) : null));
        }
      }
      next = batch.nextOffset();
      epoch = batch.partitionLeaderEpoch();
    }
    // Compaction can remove whole batches at the end, and a Fetch then returns nothing.
    next = batches.hasRemaining() ? next : Math.max(next, data.highWatermark());
    return new Page(entries, next, epoch, seen < next - offset);
  }
}
