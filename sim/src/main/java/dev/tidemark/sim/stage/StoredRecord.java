package dev.tidemark.sim.stage;

import dev.tidemark.sim.check.AbortFilter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** A record in a log: its offset, leader epoch and value. */
public record StoredRecord(long offset, int epoch, String value) {
  private static final String EPOCH_MARKER = "(m)";
  private static final String COMMIT = "(commit)";
  private static final String ABORT = "(abort)";

  /** Decodes the records of all complete batches. */
  public static List<StoredRecord> of(MemoryRecords records) {
    return of(records, batch -> true);
  }

  /**
   * Decodes the control batches, and the data batches that pass a filter. The filter sees every
   * batch.
   */
  static List<StoredRecord> of(MemoryRecords records, Predicate<RecordBatch> filter) {
    List<StoredRecord> all = new ArrayList<>();
    for (RecordBatch batch : records.batches()) {
      if (!filter.test(batch) && !batch.isControlBatch()) {
        continue;
      }
      for (Record one : batch) {
        all.add(
            new StoredRecord(
                one.offset(),
                batch.partitionLeaderEpoch(),
                batch.isControlBatch() ? marker(batch) : text(one.value())));
      }
    }
    return all;
  }

  /** Decodes the records in a file's bytes. */
  static List<StoredRecord> of(ByteBuffer bytes) {
    return of(MemoryRecords.readableRecords(bytes));
  }

  private static String marker(RecordBatch batch) {
    ControlRecordType type = AbortFilter.markerType(batch);
    return type == null ? EPOCH_MARKER : type == ControlRecordType.COMMIT ? COMMIT : ABORT;
  }

  boolean isMarker() {
    return List.of(EPOCH_MARKER, COMMIT, ABORT).contains(value);
  }

  /** Decodes a value as text, without the zero bytes that pad it. */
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
