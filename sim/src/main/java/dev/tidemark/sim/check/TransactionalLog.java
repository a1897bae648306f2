package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.LogRead;
import dev.tidemark.log.OffsetOutOfRange;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.sim.check.Transaction.Witness;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;

/**
 * A model of one partition with transactions. It copies each batch when the high watermark passes
 * it, and so keeps what compaction removes. Replicas and Fetch responses are judged against it.
 */
final class TransactionalLog {
  private static final int READ_BYTES = 1 << 20;
  private static final long OPEN = Long.MAX_VALUE;

  private final String name;
  private final boolean compacted;
  private final Function<String, Transaction> transactions;
  private final Violations violations;
  private final NavigableMap<Long, Entry> entries = new TreeMap<>();
  private final NavigableMap<Long, Span> spansByMarker = new TreeMap<>();
  private final Map<Long, Span> openByProducer = new TreeMap<>();
  private final Map<String, Long> newestCommittedByKey = new HashMap<>();
  private long endOffset;

  /** A data record. */
  record Entry(long offset, String key, Transaction transaction) {}

  /** A producer's records from its first one to the next marker. */
  private static final class Span {
    final long producerId;
    final long firstOffset;
    final List<Entry> entries = new ArrayList<>();
    long markerOffset = OPEN;

    Span(long producerId, long firstOffset) {
      this.producerId = producerId;
      this.firstOffset = firstOffset;
    }
  }

  TransactionalLog(
      String name,
      boolean compacted,
      Function<String, Transaction> transactions,
      Violations violations) {
    this.name = name;
    this.compacted = compacted;
    this.transactions = transactions;
    this.violations = violations;
  }

  long endOffset() {
    return endOffset;
  }

  Stream<Entry> committed() {
    return entries.values().stream().filter(entry -> entry.transaction.isCommitted());
  }

  /** Takes in what is newly replicated, and checks the replica's last stable offset. */
  void onReplica(int nodeId, PartitionLog log, long highWatermark) {
    try {
      read(log, endOffset, highWatermark).forEach(this::add);
      checkStableOffset(nodeId, log, highWatermark);
    } catch (IOException | OffsetOutOfRange e) {
      // This disk is failing. Another replica has the same batches.
    }
  }

  private static List<RecordBatch> read(PartitionLog log, long start, long end)
      throws IOException, OffsetOutOfRange {
    List<RecordBatch> batches = new ArrayList<>();
    for (long next = start; next < end; ) {
      LogRead read = log.read(next, READ_BYTES, true, end);
      next = read.isEmpty() ? end : read.nextOffset();
      MemoryRecords.readableRecords(read.copyAndRelease(READ_BYTES))
          .batches()
          .forEach(batches::add);
    }
    return batches;
  }

  private void add(RecordBatch batch) {
    endOffset = batch.nextOffset();
    ControlRecordType marker = AbortFilter.markerType(batch);
    if (marker != null) {
      end(batch, marker == ControlRecordType.COMMIT);
    } else if (!batch.isControlBatch()) {
      Span span =
          openByProducer.computeIfAbsent(
              batch.producerId(), id -> new Span(id, batch.baseOffset()));
      for (Record record : batch) {
        Entry entry = entryOf(record);
        span.entries.add(entry);
        entries.put(entry.offset, entry);
      }
    }
  }

  private Entry entryOf(Record record) {
    String transaction = StandardCharsets.UTF_8.decode(record.value()).toString();
    return new Entry(record.offset(), StoredRecord.keyOf(record), transactions.apply(transaction));
  }

  private void end(RecordBatch marker, boolean commit) {
    Span span = openByProducer.remove(marker.producerId());
    if (span == null) {
      return;
    }
    span.markerOffset = marker.baseOffset();
    spansByMarker.put(span.markerOffset, span);
    String what =
        "the marker at %d of %s %s it"
            .formatted(span.markerOffset, name, commit ? "commits" : "aborts");
    for (Entry entry : span.entries) {
      entry.transaction.observe(Witness.MARKER, commit, what);
      if (commit) {
        entry.transaction.onCommittedRecord(entry.key);
        newestCommittedByKey.merge(entry.key, entry.offset, Math::max);
      }
    }
  }

  /**
   * The LSO is the start of the oldest transaction without a marker below the high watermark. A
   * replica may pass one whose marker it holds, as it does after a restart from a snapshot: the
   * coordinator has committed that outcome.
   */
  private void checkStableOffset(int nodeId, PartitionLog log, long highWatermark)
      throws IOException, OffsetOutOfRange {
    long actual = log.lastStableOffset(highWatermark);
    long lowest = highWatermark;
    long highest = highWatermark;
    List<Span> unstable = new ArrayList<>(openByProducer.values());
    unstable.addAll(spansByMarker.tailMap(highWatermark).values());
    for (Span span : unstable) {
      lowest = Math.min(lowest, span.firstOffset);
      if (span.firstOffset < actual && !mayPass(span, log, highWatermark)) {
        highest = Math.min(highest, span.firstOffset);
      }
    }
    if (actual < lowest || actual > highest) {
      violations.add(
          Invariant.LAST_STABLE_OFFSET,
          "%s on node %d has the LSO %d instead of %d, at the high watermark %d"
              .formatted(name, nodeId, actual, actual < lowest ? lowest : highest, highWatermark));
    }
  }

  private boolean mayPass(Span span, PartitionLog log, long highWatermark)
      throws IOException, OffsetOutOfRange {
    // A follower may have copied the range after its leader compacted the first records away.
    return (compacted && span.markerOffset != OPEN)
        || read(log, highWatermark, log.logEndOffset()).stream()
            .anyMatch(batch -> batch.producerId() == span.producerId && batch.isControlBatch());
  }

  /** Judges a {@code read_committed} response, and adds what an application gets to a list. */
  long onFetch(
      int nodeId, long position, FetchResponseData.PartitionData data, List<Entry> delivered) {
    String where = "%s on node %d".formatted(name, nodeId);
    checkAbortedList(where, data);
    AbortFilter filter = new AbortFilter(data);
    long next = position;
    for (RecordBatch batch : ((Records) data.records()).batches()) {
      boolean passes = filter.passes(batch);
      for (Record record : batch) {
        if (record.offset() >= position && !batch.isControlBatch()) {
          checkGap(where, next, record.offset());
          next = record.offset() + 1;
          Entry entry = entryOf(record);
          String what = (passes ? "a reader got " : "a reader dropped ") + entry.offset;
          entry.transaction.observe(Witness.READER, passes, what + " of " + where);
          if (passes) {
            delivered.add(entry);
          }
        }
      }
      checkGap(where, next, batch.nextOffset());
      next = batch.nextOffset();
    }
    long stable = data.lastStableOffset();
    if (stable > data.highWatermark() || next > Math.max(position, stable)) {
      violations.add(
          Invariant.LAST_STABLE_OFFSET,
          "%s served up to %d, with the LSO %d and the high watermark %d"
              .formatted(where, next, stable, data.highWatermark()));
    }
    return next;
  }

  private void checkAbortedList(String where, FetchResponseData.PartitionData data) {
    long previous = -1;
    for (AbortedTransaction aborted : requireNonNull(data.abortedTransactions())) {
      Entry first = entries.get(aborted.firstOffset());
      if (aborted.firstOffset() <= previous || (first != null && first.transaction.isCommitted())) {
        violations.add(
            Invariant.ABORTED_LIST, "%s lists %s".formatted(where, data.abortedTransactions()));
      }
      previous = aborted.firstOffset();
    }
  }

  /** Only compaction leaves records out: aborted ones, and those that a committed one replaces. */
  private void checkGap(String where, long start, long end) {
    for (Entry entry : entries.subMap(Math.min(start, end), end).values()) {
      boolean replaced = newestCommittedByKey.getOrDefault(entry.key, -1L) > entry.offset;
      if (!compacted || (entry.transaction.isCommitted() && !replaced)) {
        violations.add(
            Invariant.LOST_TRANSACTION,
            "%s left out %s at %d".formatted(where, entry.key, entry.offset));
      }
    }
  }
}
