package dev.tidemark.sim.check;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * A record in a replica's log.
 *
 * @param key the writer's name, a dash, and an increasing number
 * @param from describes the record's batch, for messages
 */
public record StoredRecord(long offset, String key, String from) {
  private static final String MARKER = "marker-";

  /** Decodes all records of a log, in order. */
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

  /**
   * Returns a record's key. An epoch marker gets a key in the same form as a writer's record, so
   * that all checks cover its offset too.
   */
  public static String keyOf(Record record) {
    String key = StandardCharsets.UTF_8.decode(record.key()).toString();
    return key.startsWith("\0") ? MARKER + record.offset() : key;
  }

  public boolean isMarker() {
    return key.startsWith(MARKER);
  }
}
