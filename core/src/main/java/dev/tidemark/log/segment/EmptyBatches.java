package dev.tidemark.log.segment;

import static java.util.Objects.requireNonNullElse;

import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the empty batches of a segment, which compaction and restores leave. No file lists them, so
 * the first read of old batches scans their headers. Later reads, and those of batches that this
 * process has appended, scan nothing.
 */
public final class EmptyBatches {
  /** Bounds the work and the memory of a read in which every other batch is empty. */
  static final int MAX_RUNS_PER_READ = 1024;

  private static final int MAX_KNOWN_RUNS = 256;

  /** Consecutive batches with records, from one position of the segment up to another. */
  public record Run(int start, int end) {}

  /** {@code end} is the position up to which the search got. */
  public record Found(List<Run> runs, int end) {}

  /** No batch from this position on is empty. */
  private int noneFrom;

  /** The ends of other runs, by their starts. */
  private @Nullable NavigableMap<Integer, Integer> known;

  EmptyBatches(int segmentSize) {
    this.noneFrom = segmentSize;
  }

  void onAppended(BatchHeader batch, int endPosition) {
    if (batch.recordCount() == 0) {
      noneFrom = endPosition;
    }
  }

  void onTruncated(int position) {
    noneFrom = Math.min(noneFrom, position);
    known = null;
  }

  /** Whether it is known that no batch from {@code position} on is empty. */
  public boolean areAbsentFrom(int position) {
    return position >= noneFrom;
  }

  /** The runs between two batch boundaries, or the first of them if there are very many. */
  public Found runsIn(LogFile file, int from, int to) throws IOException {
    List<Run> runs = new ArrayList<>(1);
    int start = from;
    int at = from;
    while (at < to && runs.size() < MAX_RUNS_PER_READ) {
      at = Math.min(to, endOfKnownRun(at));
      int scanEnd = Math.min(to, startOfNextKnownRun(at));
      var scanner = new BatchScanner(file, at, scanEnd, BatchScanner.SHORT_SCAN_BYTES);
      while (runs.size() < MAX_RUNS_PER_READ && scanner.next()) {
        int next = (int) scanner.nextPosition();
        if (scanner.header().isEmpty() && scanner.crcMatches()) {
          add(runs, start, at);
          start = next;
        }
        at = next;
      }
      if (scanner.fault() != null) {
        // Damage goes to the consumer, which reports it. Leaving it out could skip records.
        runs.add(new Run(start, to));
        return new Found(runs, to);
      }
    }
    add(runs, start, at);
    return new Found(runs, at);
  }

  private int endOfKnownRun(int position) {
    if (position >= noneFrom) {
      return Integer.MAX_VALUE;
    }
    Map.Entry<Integer, Integer> run = known == null ? null : known.floorEntry(position);
    return run == null ? position : Math.max(position, run.getValue());
  }

  private int startOfNextKnownRun(int position) {
    Integer start = known == null ? null : known.higherKey(position);
    return Math.max(position, requireNonNullElse(start, noneFrom));
  }

  private void add(List<Run> runs, int start, int end) {
    if (start < end) {
      runs.add(new Run(start, end));
      remember(start, end);
    }
  }

  /** A run that one read of the file covers is not worth its memory. */
  private void remember(int start, int end) {
    if (start >= noneFrom || (end < noneFrom && end - start < BatchScanner.SHORT_SCAN_BYTES)) {
      return;
    }
    NavigableMap<Integer, Integer> runs = known == null ? new TreeMap<>() : known;
    Map.Entry<Integer, Integer> before = runs.floorEntry(start);
    int first = before != null && before.getValue() >= start ? before.getKey() : start;
    int last = Math.max(end, endOfKnownRun(end));
    runs.subMap(first, true, last, true).clear();
    if (last >= noneFrom) {
      noneFrom = first;
    } else if (runs.size() < MAX_KNOWN_RUNS) {
      runs.put(first, last);
    }
    known = runs.isEmpty() ? null : runs;
  }
}
