package dev.tidemark.repair.compare;

/**
 * Spreads the first batches that a shard's digest scans read over two seconds. Until its code is
 * compiled, a scan at full speed and the JIT compilers take the cores from requests, on every
 * replica at once. Owned by the data shard.
 */
final class ScanWarmUp {
  /** About as many calls as it takes HotSpot to optimize a method. */
  private static final int BATCHES_PER_STAGE = 16_000;

  /** Each doubles the pace. Later scans take new branches, so the code is compiled repeatedly. */
  private static final int STAGES = 5;

  private static final int INITIAL_BATCHES_PER_MS = 16;
  private static final int STEP_INTERVAL_MS = 8;

  /** When a step may start, and how many batches it may read. */
  record Permit(long delayMs, int maxBatches) {
    static final Permit UNLIMITED = new Permit(0, Integer.MAX_VALUE);
  }

  private int admitted;
  private long nextStepMs = Long.MIN_VALUE;

  /** Admits one step of a scan whose range has that many offsets. */
  Permit admit(long offsets, long nowMs) {
    long startMs = Math.max(nowMs, nextStepMs);
    int stage = admitted / BATCHES_PER_STAGE;
    if (stage >= STAGES) {
      return new Permit(startMs - nowMs, Integer.MAX_VALUE);
    }
    int batchesPerMs = INITIAL_BATCHES_PER_MS << stage;
    int maxBatches = batchesPerMs * STEP_INTERVAL_MS;
    int batches = (int) Math.min(offsets, maxBatches);
    nextStepMs = startMs + (admitted % batchesPerMs + batches) / batchesPerMs;
    admitted += batches;
    return new Permit(startMs - nowMs, maxBatches);
  }
}
