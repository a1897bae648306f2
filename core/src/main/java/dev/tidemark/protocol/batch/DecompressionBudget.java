package dev.tidemark.protocol.batch;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes that are decompressed while one request's batches are validated. A few bytes can
 * expand to gigabytes, so the request's size does not bound the work. Thread-safe, since a
 * request's batches may be on several shards.
 */
public final class DecompressionBudget {
  /**
   * The limit for one batch. Java clients collect at most max.request.size (1 MiB by default)
   * before they compress.
   */
  public static final long MAX_BATCH_BYTES = 128L << 20;

  /**
   * A request may decompress to this multiple of its size, or to the limit for one batch if that is
   * larger.
   */
  private static final long MAX_GROWTH = 32;

  /**
   * The bytes charged for each record. Before JIT compilation, validating a record takes as long as
   * appending this many bytes.
   */
  private static final int BYTES_PER_RECORD = 256;

  private static final long RECORD_BYTES_ON_SHARD = 16 << 20;

  private final AtomicLong remainingBytes;
  private final AtomicLong remainingRecordBytes;

  private DecompressionBudget(long bytes, long recordBytes) {
    this.remainingBytes = new AtomicLong(bytes);
    this.remainingRecordBytes = new AtomicLong(recordBytes);
  }

  /**
   * A budget for validation on the shard. Besides limiting the decompressed {@code bytes}, it runs
   * out after 16 MiB of batches or 65,000 records, compressed or not.
   */
  public static DecompressionBudget onShard(long bytes) {
    return new DecompressionBudget(bytes, RECORD_BYTES_ON_SHARD);
  }

  /** The budget for a request of the given size. */
  public static DecompressionBudget ofRequest(int requestBytes) {
    return of(Math.max(MAX_BATCH_BYTES, requestBytes * MAX_GROWTH));
  }

  public static DecompressionBudget of(long bytes) {
    return new DecompressionBudget(bytes, Long.MAX_VALUE);
  }

  /** The most bytes that the next batch may decompress to. */
  public long nextBatchLimit() {
    return Math.min(Math.max(0, remainingBytes.get()), MAX_BATCH_BYTES);
  }

  /** Charges for a batch that is about to be validated; false if the budget is exceeded. */
  boolean admit(BatchHeader batch) {
    long cost = batch.sizeInBytes() + (long) batch.recordCount() * BYTES_PER_RECORD;
    return remainingRecordBytes.addAndGet(-cost) >= 0;
  }

  /** Charges the bytes decompressed from a batch, even if its validation stopped early. */
  void spend(long bytes) {
    remainingBytes.addAndGet(-bytes);
  }
}
