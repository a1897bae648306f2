package dev.tidemark.maintenance;

import dev.tidemark.env.Clock;
import dev.tidemark.log.common.LogId;
import java.util.HashMap;
import java.util.Map;

/** The logs whose compaction has failed. Each is skipped for a time that doubles per failure. */
final class Quarantine {
  private static final long FIRST_BACKOFF_MS = 60_000;
  private static final int MAX_DOUBLINGS = 6;

  private record Entry(long untilMs, int doublings) {}

  private final Clock clock;
  private final Map<LogId, Entry> entries = new HashMap<>();

  Quarantine(Clock clock) {
    this.clock = clock;
  }

  /** Returns for how many milliseconds the log is skipped. */
  long onFailed(LogId id) {
    Entry before = entries.get(id);
    int doublings = before == null ? 0 : Math.min(before.doublings() + 1, MAX_DOUBLINGS);
    long backoffMs = FIRST_BACKOFF_MS << doublings;
    entries.put(id, new Entry(clock.monotonicMs() + backoffMs, doublings));
    return backoffMs;
  }

  void onCompacted(LogId id) {
    entries.remove(id);
  }

  boolean hasFailed(LogId id) {
    return entries.containsKey(id);
  }

  boolean skips(LogId id) {
    Entry entry = entries.get(id);
    return entry != null && clock.monotonicMs() < entry.untilMs();
  }
}
