package dev.tidemark.sim.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** One record, comparable by its content. */
record DecodedRecord(
    long offset,
    long timestamp,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers) {

  /** Returns no records if the batch fails its CRC, since a client would reject it. */
  static List<DecodedRecord> of(RecordBatch batch) {
    List<DecodedRecord> records = new ArrayList<>();
    if (batch.isValid()) {
      for (Record one : batch) {
        records.add(
            new DecodedRecord(
                one.offset(), one.timestamp(), one.key(), one.value(), List.of(one.headers())));
      }
    }
    return records;
  }

  /**
   * Compares key, value and headers, but not the offset and timestamp, which a broker may assign.
   */
  boolean hasContentOf(DecodedRecord other) {
    return Objects.equals(key, other.key)
        && Objects.equals(value, other.value)
        && headers.equals(other.headers);
  }

  String keyText() {
    return text(key);
  }

  String valueText() {
    return text(value);
  }

  private static String text(@Nullable ByteBuffer bytes) {
    return bytes == null ? "null" : UTF_8.decode(bytes.duplicate()).toString();
  }
}
