package dev.tidemark.sim.stage;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** A record as it lies in a log: where, of which leader epoch, and its value. */
public record StoredRecord(long offset, int epoch, String value) {
  /** Stands for the value of an epoch marker. */
  static final String MARKER = "(m)";

  /** All records in whole batches. */
  public static List<StoredRecord> of(MemoryRecords records) {
    List<StoredRecord> all = new ArrayList<>();
    for (RecordBatch batch : records.batches()) {
      for (Record one : batch) {
        all.add(
            new StoredRecord(
                one.offset(),
                batch.partitionLeaderEpoch(),
                batch.isControlBatch() ? MARKER : text(one.value())));
      }
    }
    return all;
  }

  /** The same from a file's bytes. */
  static List<StoredRecord> of(ByteBuffer bytes) {
    return of(MemoryRecords.readableRecords(bytes));
  }

  /** Zeros at the end only make a value long. */
  private static String text(ByteBuffer value) {
    String text = StandardCharsets.UTF_8.decode(value).toString();
    int zeros = text.indexOf('\0');
    return zeros < 0 ? text : text.substring(0, zeros);
  }

  /** Its epoch and value, as in {@code 0:a}. */
  @Override
  public String toString() {
    return epoch + ":" + value;
  }
}
