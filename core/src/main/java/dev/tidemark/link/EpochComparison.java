package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.epoch.EpochEnd;

/**
 * Finds how much of a mirror's log the source still has, from the source's OffsetForLeaderEpoch
 * responses (KIP-101, KIP-279). It does not change the log.
 */
final class EpochComparison {
  private final PartitionLog log;
  private long endOffset;
  private int nextEpoch;

  /** Asks for {@code otherEpoch} first, if it is above the log's latest. */
  EpochComparison(PartitionLog log, int otherEpoch) {
    this.log = log;
    this.endOffset = log.logEndOffset();
    this.nextEpoch = Math.max(log.epochs().latestEpoch(), otherEpoch);
  }

  boolean isComplete() {
    return nextEpoch < 0;
  }

  /** The epoch whose end offset the source must be asked for. */
  int nextEpoch() {
    return nextEpoch;
  }

  /** Once complete: the logs match below this offset. */
  long endOffset() {
    return endOffset;
  }

  /** Takes the source's largest epoch that is at most {@link #nextEpoch}, and its end offset. */
  void onSourceEnd(EpochEnd source) {
    if (nextEpoch > log.epochs().latestEpoch()) {
      nextEpoch = log.epochs().latestEpoch();
      return;
    }
    endOffset = Math.min(endOffset, source.endOffsetExclusive());
    if (source.epoch() >= nextEpoch) {
      nextEpoch = -1;
      return;
    }
    // The source lacks this log's epochs above its own, and this log may lack that one.
    endOffset =
        Math.min(
            endOffset, log.epochs().trueEndOffsetForEpoch(source.epoch()).endOffsetExclusive());
    int last = log.epochs().epochForOffset(endOffset - 1);
    nextEpoch = last < source.epoch() ? last : -1;
  }
}
