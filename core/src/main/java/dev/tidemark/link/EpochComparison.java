package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.epoch.EpochEnd;
import org.jspecify.annotations.Nullable;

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

  /** Returns why no truncation can reconcile the log with this response, or null. */
  @Nullable String conflictWith(EpochEnd end, int sourceEpoch, @Nullable EpochEnd compactedBelow) {
    String partition = log.id().topic() + "-" + log.id().partition();
    if (hasNoEpochs(end)) {
      return null;
    }
    if (end.epoch() < 0 || end.epoch() > nextEpoch || end.endOffsetExclusive() < 0) {
      return "The source does not know leader epoch %d of %s.".formatted(nextEpoch, partition);
    }
    if (nextEpoch == sourceEpoch && end.endOffsetExclusive() < endOffset) {
      return "%s ends at offset %d at the source, which had sent offsets up to %d in the same leader epoch."
          .formatted(partition, end.endOffsetExclusive(), endOffset - 1);
    }
    if (compactedBelow != null
        && nextEpoch == compactedBelow.epoch()
        && nextEpoch < sourceEpoch
        && end.endOffsetExclusive() < compactedBelow.endOffsetExclusive()) {
      return "The source has lost %s from offset %d on, and may have compacted away the values that those records replaced before they were copied."
          .formatted(partition, end.endOffsetExclusive());
    }
    return null;
  }

  /**
   * Kafka keeps no epochs while it writes an old message format. Only the last batch can be
   * compared then.
   */
  private static boolean hasNoEpochs(EpochEnd end) {
    return end.equals(EpochEnd.UNDEFINED);
  }

  /** Takes the source's largest epoch that is at most {@link #nextEpoch}, and its end offset. */
  void onSourceEnd(EpochEnd source) {
    if (nextEpoch > log.epochs().latestEpoch()) {
      nextEpoch = log.epochs().latestEpoch();
      return;
    }
    if (hasNoEpochs(source)) {
      nextEpoch = -1;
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
