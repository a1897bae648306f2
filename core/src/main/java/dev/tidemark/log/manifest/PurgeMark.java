package dev.tidemark.log.manifest;

/**
 * How far tombstones and transaction markers were removed from a log, or from the log that it was
 * copied from. A replica that ends below {@code endOffset} may have missed some of them. See
 * docs/internals/decisions/0039-missed-tombstones.md.
 *
 * @param endOffset the offset after the highest removed tombstone or marker
 * @param stamp changes with every removal. The end offset alone may not change, since markers are
 *     not removed in offset order
 */
public record PurgeMark(long endOffset, long stamp) {
  public static final PurgeMark NONE = new PurgeMark(0, 0);

  /** Stands for a damaged mark until the log's end is known. */
  static final PurgeMark UNKNOWN = new PurgeMark(Long.MAX_VALUE, 0);

  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  /** The mark of a copy that has followed this mark's log only up to a lower offset. */
  public PurgeMark limitedTo(long logEndOffset) {
    return logEndOffset == 0 ? NONE : new PurgeMark(logEndOffset, stamp + 1);
  }

  /** The mark of a broker's copy that began at another leader, and continues at this mark's. */
  public PurgeMark continuedBy(int brokerId) {
    return new PurgeMark(endOffset, stamp + GOLDEN * (brokerId + 1L));
  }

  PurgeMark afterRemoval(long removedEndOffset, long nowMs) {
    return new PurgeMark(
        Math.max(endOffset, removedEndOffset), (stamp + removedEndOffset) * GOLDEN + nowMs);
  }
}
