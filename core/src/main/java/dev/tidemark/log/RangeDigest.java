package dev.tidemark.log;

import java.util.List;

/**
 * The result of a {@link DigestQuery}.
 *
 * @param sums one for each part of the range; empty unless the status is {@code OK}
 * @param firstOffset the base offset of the first batch that overlaps the range, or the range's
 *     end; with {@code DAMAGED}, where the scan failed
 * @param isCompacted whether compaction may have removed records from the range
 * @param isRewritten whether a batch was visibly rewritten by a cleaner. An offset gap alone does
 *     not prove that a cleaner has run. For {@code RECORDS}, whether a cleaner may have removed
 *     more than the mark says
 * @param isInconsistent whether the log contradicts itself: a segment ends before the next starts,
 *     or the transaction index disagrees with a marker. The latter is checked only for a range of
 *     one offset
 */
public record RangeDigest(
    Status status,
    List<Long> sums,
    long logStartOffset,
    long firstOffset,
    boolean isCompacted,
    boolean isRewritten,
    boolean isInconsistent,
    long bytesRead) {
  /** The outcome of the query. The order of the constants is part of the wire format. */
  public enum Status {
    OK,
    /** The replica does not have the range now, or changed during the scan. */
    UNAVAILABLE,
    /** The range starts below the log start offset. */
    DELETED,
    /** A batch or index cannot be read. */
    DAMAGED,
    /** Sent only by release 0.2.0, for a kind that is no longer requested. */
    TOO_MANY_KEYS,
    /** The broker runs a release without digests. */
    UNSUPPORTED,
    /** The log has another compaction mark than the query, or has not finished applying it. */
    COMPACTING
  }

  /** A result without sums. */
  public static RangeDigest of(Status status) {
    return of(status, -1, -1);
  }

  public static RangeDigest of(Status status, long logStartOffset, long firstOffset) {
    return new RangeDigest(status, List.of(), logStartOffset, firstOffset, false, false, false, 0);
  }

  /** The first part in which two results of one query differ, or -1. */
  public int firstDifference(RangeDigest other) {
    for (int part = 0; part < sums.size(); part++) {
      if (part >= other.sums.size() || !sums.get(part).equals(other.sums.get(part))) {
        return part;
      }
    }
    return -1;
  }
}
