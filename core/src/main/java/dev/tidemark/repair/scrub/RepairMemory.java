package dev.tidemark.repair.scrub;

/**
 * A broker's budget for the batches that its repairs hold. All data shards share it. Thread-safe.
 */
public final class RepairMemory {
  /** How long a repair that does not fit waits before it asks again. */
  static final long RETRY_MS = 100;

  /**
   * Fits two parts of segments, so that one hung disk stops no repair, and some patches beside
   * them.
   */
  private static final long MAX_BYTES = 32 << 20;

  /** Batches are held in a response, in its parsed form, and joined to the earlier ones. */
  private static final int COPIES = 3;

  private long usedBytes;

  /**
   * {@code batchBytes} is at most {@link RangeScan#STEP_BYTES}, so it fits once others have ended.
   */
  synchronized boolean tryAcquire(long batchBytes) {
    boolean fits = usedBytes + COPIES * batchBytes <= MAX_BYTES;
    if (fits) {
      usedBytes += COPIES * batchBytes;
    }
    return fits;
  }

  synchronized void release(long batchBytes) {
    usedBytes -= COPIES * batchBytes;
  }
}
