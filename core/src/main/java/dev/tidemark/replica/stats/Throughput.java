package dev.tidemark.replica.stats;

/**
 * A rate over the last 5 to 10 seconds.
 *
 * @param totalBytes a counter for rates over other periods; it restarts with each leader epoch
 */
public record Throughput(double recordsPerSecond, double bytesPerSecond, long totalBytes) {
  public static final Throughput ZERO = new Throughput(0, 0, 0);

  /** Returns the sum of both. */
  public Throughput plus(Throughput other) {
    return new Throughput(
        recordsPerSecond + other.recordsPerSecond,
        bytesPerSecond + other.bytesPerSecond,
        totalBytes + other.totalBytes);
  }
}
