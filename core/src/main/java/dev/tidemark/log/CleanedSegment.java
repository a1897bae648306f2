package dev.tidemark.log;

import java.util.List;

/** A segment that the cleaner has written and synced, ready to replace its source segments. */
record CleanedSegment(
    List<CleaningPlan.Source> sources, SegmentSummary summary, TxnIndexChecksum.Sum txnIndexSum) {}
