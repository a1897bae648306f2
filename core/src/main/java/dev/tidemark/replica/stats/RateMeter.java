package dev.tidemark.replica.stats;

/**
 * Records and bytes per second over the last 5 to 10 seconds. Old values expire without a timer.
 */
public final class RateMeter {
  private static final long WINDOW_MS = 5_000;

  /**
   * The minimum period over which a rate is computed, so that the first batch does not produce an
   * enormous rate.
   */
  private static final long MIN_SPAN_MS = 1_000;

  private final long createdMs;
  private long windowStartMs;
  private long records;
  private long bytes;
  private long previousRecords;
  private long previousBytes;
  private long totalBytes;

  public RateMeter(long nowMs) {
    createdMs = nowMs;
    windowStartMs = nowMs;
  }

  public void add(long moreRecords, long moreBytes, long nowMs) {
    rotate(nowMs);
    records += moreRecords;
    bytes += moreBytes;
    totalBytes += moreBytes;
  }

  public Throughput read(long nowMs) {
    rotate(nowMs);
    double seconds =
        Math.max(MIN_SPAN_MS, nowMs - Math.max(createdMs, windowStartMs - WINDOW_MS)) / 1000.0;
    return new Throughput(
        (records + previousRecords) / seconds, (bytes + previousBytes) / seconds, totalBytes);
  }

  private void rotate(long nowMs) {
    long windows = (nowMs - windowStartMs) / WINDOW_MS;
    if (windows > 0) {
      previousRecords = windows == 1 ? records : 0;
      previousBytes = windows == 1 ? bytes : 0;
      records = 0;
      bytes = 0;
      windowStartMs += windows * WINDOW_MS;
    }
  }
}
