package dev.tidemark.protocol;

import java.util.concurrent.atomic.AtomicLong;

/** Limits the bytes that are decompressed while one request's batches are validated. A few bytes can expand to gigabytes, so the request's size does not bound the work. Thread-safe, since a request's batches may be on several shards. */
public final class InflationBudget {
  /** The limit for one batch. Java clients collect at most max.request.size (1 MiB by default) before they compress. */
  public static final long MAX_OF_BATCH = 128L << 20;

  /** A request may expand by this factor, if that exceeds the limit for one batch. */
  private static final long MAX_GROWTH = 32;

  /** Before JIT compilation, validating a record takes as long as appending this many bytes. */
  private static final int BYTES_PER_RECORD = 256;

  private static final long RECORD_BYTES_ON_SHARD = 16 << 20;

  private final AtomicLong leftBytes;
  private final AtomicLong leftRecordBytes;

  private InflationBudget(long bytes, long recordBytes) {
    this.leftBytes = new AtomicLong(bytes);
    this.leftRecordBytes = new AtomicLong(recordBytes);
  }

  /** A budget that also runs out after 16 MiB of batches or 65,000 records, compressed or not. */
  public static InflationBudget onShard(long bytes) {
    return new InflationBudget(bytes, RECORD_BYTES_ON_SHARD);
  }

  /** The budget for a request of the given size. */
  public static InflationBudget ofRequest(int requestBytes) {
    return of(Math.max(MAX_OF_BATCH, requestBytes * MAX_GROWTH));
  }

  public static InflationBudget of(long bytes) {
    return new InflationBudget(bytes, Long.MAX_VALUE);
  }

  /** The most bytes that the next batch may decompress to. */
  public long ofBatch() {
    return Math.min(Math.max(0, leftBytes.get()), MAX_OF_BATCH);
  }

  /** Charges for a batch that is about to be validated; false if the budget is exceeded. */
  boolean admit(BatchHeader batch) {
    long cost = batch.sizeInBytes() + (long) batch.recordCount() * BYTES_PER_RECORD;
    return leftRecordBytes.addAndGet(-cost) >= 0;
  }

  /** Charges the bytes decompressed from a batch, even if its validation stopped early. */
  void spend(long bytes) {
    leftBytes.addAndGet(-bytes);
  }
}
