package dev.tidemark.log.cleaner;

import dev.tidemark.log.segment.SegmentSummary;
import dev.tidemark.log.segment.TxnIndexChecksum;
import java.util.List;

/** A segment that the cleaner has written and synced, ready to replace its source segments. */
public record CleanedSegment(
    List<CleaningPlan.Source> sources, SegmentSummary summary, TxnIndexChecksum.Sum txnIndexSum) {}
