package dev.tidemark.replica.fetch;

import java.util.ArrayDeque;

/**
 * A limit on bytes per second, measured as in Kafka (KIP-73): the bytes in the window, divided by
 * the time since its oldest span started or by the length of one span, whichever is longer. Bytes
 * are counted after the transfer, so the rate can exceed the limit temporarily, but not on average.
 * Shared by the data shards; callers pass the time.
 */
public final class ReplicationQuota {
  /** No limit. */
  static final long UNBOUNDED = Long.MAX_VALUE;

  private static final class Span {
    private final long startMs;
    private long bytes;

    Span(long startMs) {
      this.startMs = startMs;
    }
  }

  private final QuotaWindow window;
  private final ArrayDeque<Span> spans = new ArrayDeque<>();
  private volatile long bytesPerSecond = UNBOUNDED;
  private long totalBytes;

  public ReplicationQuota(QuotaWindow window) {
    this.window = window;
  }

  /** Sets the limit, 0 or more. Bytes that were already recorded still count. */
  public synchronized void bytesPerSecond(long limit) {
    bytesPerSecond = limit;
  }

  /** Counts transferred bytes. */
  public synchronized void record(long nowMs, long bytes) {
    expire(nowMs);
    Span newest = spans.peekLast();
    if (newest == null || nowMs - newest.startMs >= window.spanMs()) {
      newest = new Span(nowMs);
      spans.add(newest);
    }
    newest.bytes += bytes;
    totalBytes += bytes;
  }

  private void expire(long nowMs) {
    for (Span oldest = spans.peek();
        oldest != null && nowMs - oldest.startMs >= window.lengthMs();
        oldest = spans.peek()) {
      totalBytes -= oldest.bytes;
      spans.remove();
    }
  }

  /** Whether transfers must wait. */
  boolean isExceeded(long nowMs) {
    return bytesPerSecond != UNBOUNDED && throttleTimeMs(nowMs) > 0;
  }

  /** How long the quota stays exceeded if no more bytes are recorded; 0 if it is not exceeded. */
  public synchronized long throttleTimeMs(long nowMs) {
    if (bytesPerSecond == UNBOUNDED) {
      return 0;
    }
    expire(nowMs);
    long bytes = totalBytes;
    long fromMs = nowMs; // the time at which the span in this iteration becomes the oldest
    for (Span oldest : spans) {
      long neededMs = neededMs(bytes);
      if (neededMs <= window.spanMs()) {
        return fromMs - nowMs;
      }
      if (neededMs < window.lengthMs()) {
        return Math.max(fromMs, oldest.startMs + neededMs) - nowMs;
      }
      bytes -= oldest.bytes;
      fromMs = oldest.startMs + window.lengthMs();
    }
    return fromMs - nowMs;
  }

  /** The time needed to transfer this many bytes at the rate limit. */
  private long neededMs(long bytes) {
    if (bytes == 0) {
      return 0;
    }
    if (bytesPerSecond == 0) {
      return Long.MAX_VALUE;
    }
    long thousandths = bytes * 1_000;
    return thousandths / bytesPerSecond + (thousandths % bytesPerSecond == 0 ? 0 : 1);
  }
}
