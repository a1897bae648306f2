package dev.tidemark.server.fs;

import dev.tidemark.monitor.DiskTrend;
import java.util.ArrayDeque;

/** Follows the free space of a log directory's volume. Thread-safe. */
final class DiskGrowth {
  private static final long RATE_WINDOW_MS = 60_000;

  /** Spans several retention checks, so that what they free is counted. */
  private static final long GROWTH_WINDOW_MS = 900_000;

  private record Sample(long monotonicMs, long freeBytes) {}

  private final String logDir;
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  DiskGrowth(String logDir) {
    this.logDir = logDir;
  }

  synchronized void record(long monotonicMs, long freeBytes) {
    samples.add(new Sample(monotonicMs, freeBytes));
    while (monotonicMs - samples.getFirst().monotonicMs() > GROWTH_WINDOW_MS) {
      samples.removeFirst();
    }
  }

  synchronized DiskTrend trend() {
    Sample last = samples.peekLast();
    if (last == null) {
      return new DiskTrend(logDir, 0, 0);
    }
    Sample recent =
        samples.stream()
            .filter(one -> last.monotonicMs() - one.monotonicMs() <= RATE_WINDOW_MS)
            .findFirst()
            .orElse(last);
    long elapsedMs = Math.max(1, last.monotonicMs() - recent.monotonicMs());
    return new DiskTrend(
        logDir,
        (recent.freeBytes() - last.freeBytes()) * 1000 / elapsedMs,
        samples.getFirst().freeBytes() - last.freeBytes());
  }
}
