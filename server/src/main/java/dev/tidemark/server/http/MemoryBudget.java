package dev.tidemark.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;

import java.util.concurrent.atomic.AtomicLong;

/** Bounds the heap that request bodies and unsent responses hold. Thread-safe. */
final class MemoryBudget {
  /**
   * A request may always use this much, so that health checks pass even when the budget is
   * exhausted.
   */
  private static final int FREE_BYTES = 16 << 10;

  private final long limitBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  MemoryBudget(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** The memory reserved for one request and its response. */
  final class Account {
    private long bytes;
    private boolean closed;

    /**
     * Reserves more bytes, or throws a 503 error. Only other requests' memory is compared with the
     * limit, so a request that runs alone always succeeds.
     */
    synchronized void reserve(int more) {
      if (closed || (bytes + more > FREE_BYTES && usedBytes.get() - bytes > limitBytes)) {
        throw new HttpException(
            SERVICE_UNAVAILABLE,
            "OVERLOADED",
            "Other requests hold all memory of the HTTP listener. Retry shortly.");
      }
      bytes += more;
      usedBytes.addAndGet(more);
    }

    /** Releases all but {@code keptBytes}. */
    synchronized void shrinkTo(long keptBytes) {
      long released = Math.max(0, bytes - keptBytes);
      usedBytes.addAndGet(-released);
      bytes -= released;
    }

    synchronized void close() {
      closed = true;
      shrinkTo(0);
    }
  }
}
