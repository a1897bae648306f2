package dev.tidemark.log;

import java.util.List;

/** A segment that the cleaner has written and synced, ready to replace its source segments. */
public final class CleanedSegment {
  private final List<CleaningPlan.Source> sources;
  private final SegmentSummary summary;
  private final int truncations;
  private final TxnIndexChecksum.Sum txnIndexSum;

  CleanedSegment(
      List<CleaningPlan.Source> sources,
      SegmentSummary summary,
      int truncations,
      TxnIndexChecksum.Sum txnIndexSum) {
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

  int truncations() {
    return truncations;
  }
}
