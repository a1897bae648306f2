package dev.tidemark.sim.check;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * A record as it is stored.
 *
 * @param key as its writer named it: the writer, a dash, a number that only grows
 * @param from who wrote it, for messages
 */
public record StoredRecord(long offset, String key, String from) {
  private static final String MARKER = "marker-";

  /** All records of a log's bytes, in their order. */
  public static List<StoredRecord> of(ByteBuffer log) {
    List<StoredRecord> records = new ArrayList<>();
    for (RecordBatch batch : MemoryRecords.readableRecords(log.duplicate()).batches()) {
      String from =
          "leader epoch "
              + batch.partitionLeaderEpoch()
              + ", producer "
              + batch.producerId()
              + " epoch "
              + batch.producerEpoch()
              + ", batch from sequence "
              + batch.baseSequence();
      for (Record record : batch) {
        records.add(new StoredRecord(record.offset(), keyOf(record), from));
      }
    }
    return records;
  }

  /** Names an epoch marker like a writer's record, so that all checks cover its offset too. */
  public static String keyOf(Record record) {
    String key = StandardCharsets.UTF_8.decode(record.key()).toString();
    return key.startsWith("\0") ? MARKER + record.offset() : key;
  }

  public boolean isMarker() {
    return key.startsWith(MARKER);
  }
}
