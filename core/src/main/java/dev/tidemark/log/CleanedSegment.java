package dev.tidemark.log;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A segment that the cleaner has written and synced, ready to replace its source segments. */
public final class CleanedSegment {
  private final List<CleaningPlan.Source> sources;
  private final SegmentSummary summary;
  private final int truncations;
  private final TxnIndexChecksum.Sum txnIndexSum;
  private final @Nullable PurgeMark purgeMark;

  CleanedSegment(
      List<CleaningPlan.Source> sources,
      SegmentSummary summary,
      int truncations,
      TxnIndexChecksum.Sum txnIndexSum,
      @Nullable PurgeMark purgeMark) {
    this.purgeMark = purgeMark;
    this.txnIndexSum = txnIndexSum;
    this.truncations = truncations;
    this.sources = List.copyOf(sources);
    this.summary = summary;
  }

  List<CleaningPlan.Source> sources() {
    return sources;
  }

  SegmentSummary summary() {
    return summary;
  }

  TxnIndexChecksum.Sum txnIndexSum() {
    return txnIndexSum;
  }

  /** The log's new purge mark, or null if no tombstone or marker was removed. */
  public @Nullable PurgeMark purgeMark() {
    return purgeMark;
  }

  int truncations() {
    return truncations;
  }
}
