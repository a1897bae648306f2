package dev.tidemark.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReversedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Appends the source's batches to a mirror's log, as far as they can be trusted. */
final class MirrorAppender {
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final TopicPartition partition;
  private final Runnable onCompactedBatches;
  private final CopiedGaps gaps = new CopiedGaps();
  private final MissedMarkers missedMarkers;
  private @Nullable EpochEnd compactedBelow;

  /** The log end offset before the last append. */
  private long previousEndOffset;

  MirrorAppender(PartitionLeader leader, TopicPartition partition, Runnable onCompactedBatches) {
    this.leader = leader;
    this.log = leader.log();
    this.partition = partition;
    this.onCompactedBatches = onCompactedBatches;
    this.missedMarkers = new MissedMarkers(log);
  }

  /** The source's epoch and high watermark when compacted batches were last copied. */
  @Nullable EpochEnd compactedBelow() {
    return compactedBelow;
  }

  boolean isReady() {
    // Followers that get no more than two responses behind stay in the ISR.
    return !log.rolls().isRolling()
        && (leader.highWatermark() >= previousEndOffset
            || (leader.isUnderMinIsr() && ReversedLog.mayBeRefilling(leader)));
  }

  long fetchOffset() {
    long wanted = missedMarkers.wantedOffset();
    return wanted >= 0 ? wanted : gaps.fetchOffset(log.logEndOffset());
  }

  /** Forgets the batches that were held back. */
  void reset() {
    gaps.reset();
    missedMarkers.reset();
  }

  /**
   * Takes the response to a Fetch at {@link #fetchOffset}, which starts with a complete batch.
   * Returns why the mirror cannot go on, or null.
   */
  @Nullable MirrorProblem append(
      ByteBuffer records, ArrivalSource arrivals, int sourceEpoch, long sourceHighWatermark)
      throws AppendRejectedException, IOException {
    BatchHeader first = requireNonNull(SourceBatches.first(records));
    boolean isRereading = missedMarkers.wantedOffset() >= 0;
    long endOffset = log.logEndOffset();
    ByteBuffer batches =
        SourceBatches.within(records, isRereading ? -1 : log.epochs().latestEpoch(), sourceEpoch);
    if (batches == null || gaps.isRefutedBy(first)) {
      return new MirrorProblem(
          MirrorProblem.Kind.SOURCE_UNAVAILABLE,
          "The source sent batches of %s after offset %d whose offsets or leader epochs are out of order. If that lasts, its log is damaged."
              .formatted(partition, endOffset - 1));
    }
    if (isRereading) {
      long unendedOffset = missedMarkers.onFetched(batches);
      return unendedOffset < 0
          ? null
          : MirrorProblem.diverged(
              "The mirror lacks the marker of the transaction in %s from offset %d, which may have been aborted. The source's compaction removes markers after delete.retention.ms."
                  .formatted(partition, unendedOffset));
    }
    ByteBuffer trusted = gaps.trusted(batches, endOffset);
    if (!missedMarkers.allows(trusted)) {
      return null;
    }
    if (SourceBatches.areCompacted(trusted, endOffset)) {
      onCompactedBatches.run();
      compactedBelow = new EpochEnd(sourceEpoch, sourceHighWatermark);
    }
    if (trusted.hasRemaining()) {
      leader.appendMirrored(trusted, arrivals);
      previousEndOffset = endOffset;
    }
    return null;
  }
}
