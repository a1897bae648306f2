package dev.tidemark.testkit.engine;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.testkit.RecordContent;
import dev.tidemark.testkit.StoredRecord;
import dev.tidemark.testkit.spi.TransactionIndex;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Reads the records of a log, a few batches at a time. */
final class StoredRecords {
  private static final int MAX_BYTES = 1 << 20;

  private StoredRecords() {}

  /** Returns some records from this offset on; empty at the log end. */
  static List<WithContent<StoredRecord>> read(PartitionLog log, long startOffset)
      throws IOException, LogOffsetOutOfRangeException {
    long from = Math.max(startOffset, log.logStartOffset());
    List<WithContent<StoredRecord>> found = new ArrayList<>();
    while (found.isEmpty() && from < log.logEndOffset()) {
      LogRead read = log.read(from, MAX_BYTES, true, log.logEndOffset());
      FileSlice slice = read.slice();
      if (slice == null) {
        break;
      }
      ByteBuffer bytes = ByteBuffer.allocate(read.length());
      try {
        int _ = slice.read(bytes, 0);
      } finally {
        slice.release();
      }
      add(found, MemoryRecords.readableRecords(bytes.flip()), from);
      from = read.nextOffset(); // the batches may hold only control records
    }
    return found;
  }

  static TransactionIndex transactions(PartitionLog log, long highWatermark) {
    try {
      return new TransactionIndex(
          log.lastStableOffset(highWatermark),
          highWatermark,
          log.abortedTransactions(log.logStartOffset(), log.logEndOffset()).stream()
              .map(one ->
                  new TransactionIndex.Aborted(
                      one.producerId(), one.firstOffset(), one.lastOffset()))
              .toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void add(List<WithContent<StoredRecord>> found, MemoryRecords records, long from) {
    for (RecordBatch batch : records.batches()) {
      if (batch.isControlBatch()) {
        continue;
      }
      for (Record one : batch) {
        if (one.offset() >= from) {
          found.add(
              new WithContent<>(
                  new StoredRecord(
                      one.offset(),
                      batch.baseOffset(),
                      batch.partitionLeaderEpoch(),
                      one.timestamp(),
                      batch.producerId(),
                      text(one.key()),
                      text(one.value())),
                  content(one)));
        }
      }
    }
  }

  private static @Nullable String text(@Nullable ByteBuffer bytes) {
    return bytes == null ? null : StandardCharsets.UTF_8.decode(bytes).toString();
  }

  private static RecordContent content(Record record) {
    return new RecordContent(
        Utils.toNullableArray(record.key()),
        Utils.toNullableArray(record.value()),
        Arrays.stream(record.headers())
            .map(header -> new RecordContent.Header(header.key(), header.value()))
            .toList());
  }
}
