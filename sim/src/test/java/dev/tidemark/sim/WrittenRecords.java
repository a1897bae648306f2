package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** What a test wrote to a compacted partition, against which it checks a replica's log. */
final class WrittenRecords {
  /** A record; a tombstone if it has no value. */
  record Entry(long offset, String key, @Nullable String value) {}

  private final NavigableMap<Long, Entry> byOffset = new TreeMap<>();
  private final Set<Entry> diverged = new HashSet<>();

  /** For each record of an aborted transaction, the offset of its marker. */
  private final Map<Long, Long> abortMarkers = new TreeMap<>();

  void add(Entry entry) {
    byOffset.put(entry.offset(), entry);
  }

  void abort(long offset, long markerOffset) {
    abortMarkers.put(offset, markerOffset);
  }

  boolean isAborted(long offset) {
    return abortMarkers.containsKey(offset);
  }

  /**
   * A new leader's log ends here. Other replicas may have the later records until they truncate.
   */
  void truncateTo(long endOffset) {
    diverged.addAll(byOffset.tailMap(endOffset).values());
    byOffset.tailMap(endOffset).clear();
    abortMarkers.values().removeIf(marker -> marker >= endOffset);
  }

  /** Checks a log that may be incomplete or have a diverged tail. */
  void assertNothingInvented(PartitionLog log) {
    for (Entry entry : read(log, log.logEndOffset(), false)) {
      if (!diverged.contains(entry)) {
        assertThat(entry).isEqualTo(byOffset.get(entry.offset()));
      }
    }
  }

  /** Checks that a consumer who reads up to {@code endOffset} ends with each key's last value. */
  void assertSameState(PartitionLog log, long endOffset) {
    List<Entry> expected =
        byOffset.headMap(endOffset).values().stream()
            .filter(one -> one.offset() >= log.logStartOffset())
            .filter(one -> abortMarkers.getOrDefault(one.offset(), endOffset) >= endOffset)
            .toList();
    assertThat(stateOf(read(log, endOffset, true)))
        .as("the keys from offset %d to %d", log.logStartOffset(), endOffset)
        .isEqualTo(stateOf(expected));
  }

  private static Map<String, Entry> stateOf(List<Entry> entries) {
    Map<String, Entry> state = new TreeMap<>();
    entries.forEach(one -> state.put(one.key(), one));
    state.values().removeIf(one -> one.value() == null);
    return state;
  }

  private static List<Entry> read(PartitionLog log, long endOffset, boolean skipsAborted) {
    List<Entry> entries = new ArrayList<>();
    try {
      List<AbortedTxn> aborted =
          skipsAborted ? log.abortedTransactions(log.logStartOffset(), endOffset) : List.of();
      for (long next = log.logStartOffset(); next < endOffset; ) {
        LogRead read = log.read(next, 1 << 20, true, endOffset);
        assertThat(read.nextOffset()).as("the offset after a read").isGreaterThan(next);
        for (RecordBatch batch :
            MemoryRecords.readableRecords(read.copyAndRelease(1 << 20)).batches()) {
          batch.ensureValid();
          if (!batch.isControlBatch()
              && aborted.stream()
                  .noneMatch(txn -> txn.lastOffset() < endOffset && covers(txn, batch))) {
            batch.forEach(record -> entries.add(entryOf(record)));
          }
        }
        next = read.nextOffset();
      }
    } catch (IOException | LogOffsetOutOfRangeException e) {
      throw new AssertionError("the log cannot be read: " + e.getMessage(), e);
    }
    return entries;
  }

  private static boolean covers(AbortedTxn txn, RecordBatch batch) {
    return txn.producerId() == batch.producerId()
        && txn.firstOffset() <= batch.baseOffset()
        && batch.baseOffset() < txn.lastOffset();
  }

  private static Entry entryOf(Record record) {
    return new Entry(
        record.offset(),
        Utils.utf8(record.key()),
        record.hasValue() ? Utils.utf8(record.value()) : null);
  }
}
