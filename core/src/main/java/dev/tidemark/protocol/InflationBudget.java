package dev.tidemark.protocol;

import java.util.concurrent.atomic.AtomicLong;

/**
 * How many bytes the compressed batches of one request may still become while they are checked. A
 * few bytes can stand for gigabytes, so the work that a request asks for is bounded by this and not
 * by its size. Thread-safe, since a request's batches may be on several shards.
 */
public final class InflationBudget {
  /**
   * No batch may become more. Java clients collect at most max.request.size (1 MiB by default)
   * before they compress it.
   */
  public static final long MAX_OF_BATCH = 128L << 20;

  /** A request may become so many times its size, if that is more than one batch may become. */
  private static final long MAX_GROWTH = 32;

  private final AtomicLong leftBytes;

  private InflationBudget(long bytes) {
    this.leftBytes = new AtomicLong(bytes);
  }

  /** For a request of that many bytes. */
  public static InflationBudget ofRequest(int requestBytes) {
    return new InflationBudget(Math.max(MAX_OF_BATCH, requestBytes * MAX_GROWTH));
  }

  /** At most {@code bytes}. */
  public static InflationBudget of(long bytes) {
    return new InflationBudget(bytes);
  }

  /** What the next batch may become. */
  public long ofBatch() {
    return Math.min(Math.max(0, leftBytes.get()), MAX_OF_BATCH);
  }

  /** A batch became so much, or got so far. */
  void spend(long bytes) {
    leftBytes.addAndGet(-bytes);
  }
}
