package dev.tidemark.share;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.apache.kafka.server.share.dlq.ShareGroupDLQRecordParameter;

/** A record that a member has rejected, or that has reached its delivery limit. */
record DeadLetter(ShareGroupDLQRecordParameter range, long offset) {
  /** A batch ends with the letter that reaches this size. */
  private static final int FULL_BATCH_BYTES = 256 << 10;

  /**
   * The letters before the first whose record alone exceeds {@code maxBytes}. A small compressed
   * batch may hold a record that would fill the heap, so this copies none. It may decompress.
   */
  static List<DeadLetter> thatMayFit(List<DeadLetter> letters, MemoryRecords source, int maxBytes) {
    Set<Long> tooLarge = new HashSet<>();
    for (MutableRecordBatch batch : source.batches()) {
      try (var records = batch.skipKeyValueIterator(BufferSupplier.NO_CACHING)) {
        records.forEachRemaining(record -> {
          if (record.sizeInBytes() > maxBytes) {
            tooLarge.add(record.offset());
          }
        });
      }
    }
    return letters.stream().takeWhile(letter -> !tooLarge.contains(letter.offset)).toList();
  }

  /**
   * Builds a batch from the first letters. It may decompress, so it must not run on a shard.
   *
   * @param letters in ascending order of offsets
   * @param source the stored batch whose keys and values are copied
   * @param copiesHeaders whether the records' own headers precede those of the letter
   */
  static MemoryRecords batchOf(
      List<DeadLetter> letters, MemoryRecords source, boolean copiesHeaders, long nowMs) {
    List<SimpleRecord> records = new ArrayList<>();
    Iterator<DeadLetter> remaining = letters.iterator();
    DeadLetter next = remaining.next();
    RecordBatch batch = source.sizeInBytes() == 0 ? null : source.firstBatch();
    try (CloseableIterator<Record> stored =
        batch == null || batch.isControlBatch()
            ? CloseableIterator.wrap(Collections.<Record>emptyIterator())
            : batch.streamingIterator(BufferSupplier.NO_CACHING)) {
      Record record = null;
      long bytes = 0;
      while (true) {
        while (stored.hasNext() && (record == null || record.offset() < next.offset)) {
          record = stored.next();
        }
        Record original = record != null && record.offset() == next.offset ? record : null;
        Header[] headers =
            next.headers(
                original != null && copiesHeaders ? original.headers() : Record.EMPTY_HEADERS);
        records.add(
            new SimpleRecord(
                nowMs,
                original == null ? null : original.key(),
                original == null ? null : original.value(),
                headers));
        bytes += (original == null ? 0 : original.sizeInBytes()) + next.range.groupId().length();
        if (!remaining.hasNext() || bytes >= FULL_BATCH_BYTES) {
          return MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new));
        }
        next = remaining.next();
      }
    }
  }

  /** A copy of a batch that passes any topic's limits on timestamps. */
  static MemoryRecords withoutTimestamps(MemoryRecords batch) {
    List<SimpleRecord> records = new ArrayList<>();
    for (Record one : batch.records()) {
      records.add(
          new SimpleRecord(RecordBatch.NO_TIMESTAMP, one.key(), one.value(), one.headers()));
    }
    return MemoryRecords.withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new));
  }

  private Header[] headers(Header[] own) {
    List<Header> headers = new ArrayList<>(List.of(own));
    headers.add(header("topic", range.topicIdPartition().topic()));
    headers.add(header("partition", range.topicIdPartition().partition()));
    headers.add(header("offset", offset));
    headers.add(header("group", range.groupId()));
    range.deliveryCount().ifPresent(count -> headers.add(header("delivery.count", count)));
    range
        .cause()
        .map(Throwable::getMessage)
        .ifPresent(text -> headers.add(header("message", text)));
    return headers.toArray(Header[]::new);
  }

  private static Header header(String name, Object value) {
    return new RecordHeader("__dlq.errors." + name, value.toString().getBytes(UTF_8));
  }
}
