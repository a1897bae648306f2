package dev.tidemark.replica.fetch;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The time and heap that a shard's fetchers share to process {@link ReceivedResponses} in steps.
 */
public final class StepBudget {
  /** Long enough that most responses need one step, and so no copy of their records. */
  private static final long ALL_STEPS_MS = 50;

  private final long maxBytes;
  private final Map<ReceivedResponses, Long> waitingBytes = new LinkedHashMap<>();

  /** With a {@code maxBytes} of 0, every response is processed in one event. */
  public StepBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Ends a fetcher's wait, and returns how long its step may take. */
  long startStep(ReceivedResponses fetcher) {
    release(fetcher);
    return Math.max(1, ALL_STEPS_MS / (waitingBytes.size() + 1));
  }

  /** Whether a fetcher may keep this many bytes of records until its next step. */
  boolean tryReserve(ReceivedResponses fetcher, long bytes) {
    release(fetcher);
    if (bytes + waitingBytes.values().stream().mapToLong(Long::longValue).sum() >= maxBytes) {
      return false;
    }
    waitingBytes.put(fetcher, bytes);
    return true;
  }

  void release(ReceivedResponses fetcher) {
    waitingBytes.remove(fetcher);
  }
}
