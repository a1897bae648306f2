package dev.tidemark.repair.scrub;

import dev.tidemark.log.check.RangeScan;
import dev.tidemark.logdir.LogDirectory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A broker's budget for the batches that its repairs hold: one step of a scan for all patches of
 * open logs, and one for each turn of an offline repair. All data shards share it. Thread-safe.
 */
public final class RepairMemory {
  /** How long a repair that does not fit waits before it asks again. */
  static final long RETRY_MS = 100;

  /** Each in another log directory, so that one hung disk stops no repair on the others. */
  private static final int MAX_TURNS = 2;

  private final Map<Runnable, LogDirectory> waiting = new LinkedHashMap<>();
  private final List<LogDirectory> running = new ArrayList<>();
  private long patchBytes;

  /** {@code bytes} is at most {@link RangeScan#STEP_BYTES}, so it fits once others have ended. */
  synchronized boolean tryAcquire(long bytes) {
    boolean fits = patchBytes + bytes <= RangeScan.STEP_BYTES;
    if (fits) {
      patchBytes += bytes;
    }
    return fits;
  }

  synchronized void release(long bytes) {
    patchBytes -= bytes;
  }

  /** Turns start in the order of their first attempts, so the caller must keep trying. */
  synchronized boolean tryStartTurn(Runnable turn, LogDirectory logDir) {
    waiting.putIfAbsent(turn, logDir);
    boolean isNext =
        waiting.keySet().stream()
            .filter(one -> !running.contains(waiting.get(one)))
            .limit(1)
            .anyMatch(turn::equals);
    if (!isNext || running.size() >= MAX_TURNS) {
      return false;
    }
    startTurn(turn, logDir);
    return true;
  }

  /** Starts a turn whether or not it fits. */
  synchronized void startTurn(Runnable turn, LogDirectory logDir) {
    waiting.remove(turn);
    running.add(logDir);
  }

  synchronized void endTurn(LogDirectory logDir) {
    running.remove(logDir);
  }
}
