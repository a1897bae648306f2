package dev.tidemark.log.manifest;

import java.nio.ByteBuffer;

/**
 * What compaction has removed from one log, or from the logs that it was copied from. The offsets
 * of an unfinished copy can be above its end.
 *
 * @param mark the most that was removed, and what is to be removed
 * @param cleanBelow the least that was removed: no record is left that a mark at this offset would
 *     compact away
 * @param purgedBelow no tombstone is left below it
 * @param spentBelow the tombstones and markers that were removed cancel no record of a log that is
 *     clean below it
 * @param unmarkedBelow a cleaner of an earlier release, which knew no marks, may have acted on the
 *     records below it
 */
public record CompactionState(
    CompactionMark mark, long cleanBelow, long purgedBelow, long spentBelow, long unmarkedBelow) {
  public static final CompactionState NONE = unmarked(0);
  public static final int BYTES = CompactionMark.BYTES + 4 * Long.BYTES;

  public CompactionState {
    cleanBelow = Math.min(cleanBelow, mark.compactedBelow());
    purgedBelow = Math.min(purgedBelow, mark.purgedBelow());
  }

  /** The state of a log that may have been compacted in any way below the offset. */
  public static CompactionState unmarked(long endOffset) {
    return new CompactionState(CompactionMark.NONE, 0, 0, 0, endOffset);
  }

  /** Whether the mark has been applied to a log with this start offset. */
  public boolean isApplied(long logStartOffset) {
    return Math.max(cleanBelow, logStartOffset) >= mark.compactedBelow()
        && Math.max(purgedBelow, logStartOffset) >= mark.purgedBelow();
  }

  /** Whether this log needs none of the tombstones and markers that {@code source} has removed. */
  public boolean mayContinueAt(CompactionState source) {
    return source.spentBelow > 0 && cleanBelow >= Math.max(source.spentBelow, source.unmarkedBelow);
  }

  /** The state of this log once it takes its batches from {@code offset} on from {@code source}. */
  CompactionState continuedAt(CompactionState source, long offset) {
    return new CompactionState(
        mark.max(source.mark),
        offset < cleanBelow ? Math.min(cleanBelow, source.cleanBelow) : cleanBelow,
        Math.min(purgedBelow, Math.max(offset, source.purgedBelow)),
        offset < source.spentBelow ? Math.max(spentBelow, source.spentBelow) : spentBelow,
        offset < source.unmarkedBelow
            ? Math.max(unmarkedBelow, source.unmarkedBelow)
            : unmarkedBelow);
  }

  /** Whether the states differ in nothing but what comparisons skip. */
  public boolean hasSameRemovals(CompactionState other) {
    return withUnmarked(Long.MAX_VALUE).equals(other.withUnmarked(Long.MAX_VALUE));
  }

  /** This state once the mark has been raised to include {@code other}. */
  public CompactionState raisedTo(CompactionMark other) {
    return withMark(mark.max(other));
  }

  CompactionState withMark(CompactionMark next) {
    return new CompactionState(next, cleanBelow, purgedBelow, spentBelow, unmarkedBelow);
  }

  CompactionState withProgress(long clean, long purged) {
    return new CompactionState(mark, clean, purged, spentBelow, unmarkedBelow);
  }

  CompactionState withSpent(long offset) {
    return new CompactionState(
        mark, cleanBelow, purgedBelow, Math.max(spentBelow, offset), unmarkedBelow);
  }

  CompactionState withUnmarked(long offset) {
    return new CompactionState(
        mark, cleanBelow, purgedBelow, spentBelow, Math.max(unmarkedBelow, offset));
  }

  public ByteBuffer writeTo(ByteBuffer to) {
    return mark.writeTo(to)
        .putLong(cleanBelow)
        .putLong(purgedBelow)
        .putLong(spentBelow)
        .putLong(unmarkedBelow);
  }

  /** Throws {@link IllegalArgumentException} if the mark is invalid. */
  public static CompactionState read(ByteBuffer from) {
    return new CompactionState(
        CompactionMark.read(from), from.getLong(), from.getLong(), from.getLong(), from.getLong());
  }
}
