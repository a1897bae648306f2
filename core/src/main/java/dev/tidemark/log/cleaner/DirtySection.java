package dev.tidemark.log.cleaner;

/**
 * The part of a log that is ready for compaction: the whole segments from the first dirty offset up
 * to the last stable offset, without the active segment and those younger than
 * min.compaction.lag.ms.
 *
 * @param cleanBytes the size of the batches below the section
 * @param dirtyBytes the size of the section's batches
 * @param overdue whether the section has a record older than max.compaction.lag.ms
 * @param highWatermark the high watermark when the section was computed. A pass may act on any
 *     record or transaction marker below it
 */
public record DirtySection(
    long firstDirtyOffset,
    long endOffsetExclusive,
    long cleanBytes,
    long dirtyBytes,
    boolean overdue,
    long highWatermark) {

  /** The dirty fraction of the bytes to read, 0 to 1 (min.cleanable.dirty.ratio). */
  public double cleanableRatio() {
    long all = cleanBytes + dirtyBytes;
    return all == 0 ? 0 : (double) dirtyBytes / all;
  }
}
