package dev.tidemark.log.cleaner;

/**
 * The memory limits of a compaction pass.
 *
 * @param dedupeBufferBytes log.cleaner.dedupe.buffer.size, the size of the offset map
 * @param loadFactor log.cleaner.io.buffer.load.factor, the load factor of the offset map
 * @param ioBufferBytes log.cleaner.io.buffer.size, the read size; exceeded for a larger batch
 */
public record CleanerBounds(long dedupeBufferBytes, double loadFactor, int ioBufferBytes) {
  /** Dividing a buffer below this would save little, and a batch's keys might no longer fit. */
  private static final long MIN_SHARE_BYTES = 1 << 20;

  /** The bounds of each of {@code passes} that run at the same time. */
  public CleanerBounds dividedAmong(int passes) {
    return new CleanerBounds(
        share(dedupeBufferBytes, passes), loadFactor, (int) share(ioBufferBytes, passes));
  }

  private static long share(long bytes, int passes) {
    return Math.max(bytes / passes, Math.min(bytes, MIN_SHARE_BYTES));
  }
}
