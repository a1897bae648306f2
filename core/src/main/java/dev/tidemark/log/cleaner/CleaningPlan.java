package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.log.segment.StoredBatchRules;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The input of a compaction pass: a snapshot of the log's state, taken on its shard.
 *
 * @param purgedBelow the pass removes the tombstones below it
 * @param sources the segments that start below the mark, up to one that is within the minimum lag
 * @param aborted the aborted transactions from the log start offset on, sorted by first offset
 * @param lastBatches each producer's last batch, by producer id
 * @param truncations how often the log has been truncated. Segment sizes alone do not reveal a
 *     truncation, since a segment may grow back to the same size
 * @param expiryMs delete horizons up to this time have passed
 * @param rules validates leader epochs; null if there is no other replica from which to repair a
 *     damaged header
 * @param checksSources whether to read all sources before the mark is decided. Once other replicas
 *     have applied it, they may lack the batches that would repair damage here
 */
public record CleaningPlan(
    LogId id,
    Directory dir,
    LogConfig config,
    CompactionState before,
    long purgedBelow,
    long firstDirtyOffset,
    List<Source> sources,
    List<AbortedTxn> aborted,
    Map<Long, LastBatch> lastBatches,
    int truncations,
    long nowMs,
    long expiryMs,
    LeaderEpochs epochs,
    @Nullable StoredBatchRules rules,
    boolean checksSources) {

  long endOffset() {
    return before.mark().compactedBelow();
  }

  /** The aborted transactions whose markers are in the range, in marker order. */
  List<AbortedTxn> abortedByMarker(long firstOffset, long lastOffset) {
    return aborted.stream()
        .filter(txn -> txn.lastOffset() >= firstOffset && txn.lastOffset() <= lastOffset)
        .sorted(Comparator.comparingLong(AbortedTxn::lastOffset))
        .toList();
  }

  /** A segment to compact. Its batches before {@code startPosition} are dropped unread. */
  public record Source(long baseOffset, int startPosition, int size, long endOffset) {
    public String name() {
      return FileNames.of(baseOffset, FileNames.LOG);
    }
  }

  /** A producer's last batch. {@code lastOffset} is -1 if only the producer epoch is known. */
  public record LastBatch(long lastOffset, short epoch) {}
}
