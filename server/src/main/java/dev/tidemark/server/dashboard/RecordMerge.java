package dev.tidemark.server.dashboard;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Keeps the first records of several partitions' scans, in the order of their timestamps. Within a
 * partition the offsets decide, so that what is kept of it has no holes and one offset resumes it.
 */
final class RecordMerge {
  /** {@code rank} never falls within a scan, whatever timestamps its producers have chosen. */
  private record Candidate(long rank, int partition, long index, ShownRecord record) {}

  private final int maxRecords;
  private final boolean isBackward;
  private final TreeSet<Candidate> kept =
      new TreeSet<>(
          Comparator.comparingLong(Candidate::rank)
              .thenComparingInt(Candidate::partition)
              .thenComparingLong(Candidate::index));
  private final Map<Integer, Long> ranks = new HashMap<>();
  private final Map<Integer, Long> resumeOffsets = new HashMap<>();
  private long offered;

  RecordMerge(int maxRecords, boolean isBackward) {
    this.maxRecords = maxRecords;
    this.isBackward = isBackward;
  }

  /** Adds a scan's next record. Returns false if no further one of that partition may follow. */
  boolean offer(int partition, ShownRecord record) {
    long own = isBackward ? ~record.timestampMs() : record.timestampMs();
    kept.add(new Candidate(ranks.merge(partition, own, Math::max), partition, offered++, record));
    if (kept.size() > maxRecords) {
      Candidate last = Objects.requireNonNull(kept.pollLast());
      resumeOffsets.put(last.partition(), last.record().offset() + (isBackward ? 1 : 0));
    }
    return !resumeOffsets.containsKey(partition);
  }

  /** The position from which the next step finds the first record that was not kept. */
  long resumeOffset(int partition, long scannedOffset) {
    return resumeOffsets.getOrDefault(partition, scannedOffset);
  }

  List<ShownRecord> records() {
    return kept.stream().map(Candidate::record).toList();
  }
}
