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

  /** Until the JIT has compiled it, checking a record takes as long as appending so many bytes. */
  private static final int BYTES_PER_RECORD = 256;

  private static final long RECORD_BYTES_ON_SHARD = 16 << 20;

  private final AtomicLong leftBytes;
  private final AtomicLong leftRecordBytes;

  private InflationBudget(long bytes, long recordBytes) {
    this.leftBytes = new AtomicLong(bytes);
    this.leftRecordBytes = new AtomicLong(recordBytes);
  }

  /** Also ends after 16 MiB of batches or 65,000 records, whether compressed or not. */
  public static InflationBudget onShard(long bytes) {
    return new InflationBudget(bytes, RECORD_BYTES_ON_SHARD);
  }

  /** For a request of that many bytes. */
  public static InflationBudget ofRequest(int requestBytes) {
    return of(Math.max(MAX_OF_BATCH, requestBytes * MAX_GROWTH));
  }

  /** At most {@code bytes}. */
  public static InflationBudget of(long bytes) {
    return new InflationBudget(bytes, Long.MAX_VALUE);
  }

  /** What the next batch may become. */
  public long ofBatch() {
    return Math.min(Math.max(0, leftBytes.get()), MAX_OF_BATCH);
  }

  /** Counts a batch whose records are about to be checked; false if that is too much. */
  boolean admit(BatchHeader batch) {
    long cost = batch.sizeInBytes() + (long) batch.recordCount() * BYTES_PER_RECORD;
    return leftRecordBytes.addAndGet(-cost) >= 0;
  }

  /** A batch became so much, or got so far. */
  void spend(long bytes) {
    leftBytes.addAndGet(-bytes);
  }
}
