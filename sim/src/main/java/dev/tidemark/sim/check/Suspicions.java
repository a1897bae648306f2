package dev.tidemark.sim.check;

import java.util.HashMap;
import java.util.Map;

/**
 * Violations that hold only if a member was still known to its broker. The member learns of a
 * closed connection or an expiry later than the broker, so only its next successful request proves
 * that.
 */
final class Suspicions {
  private record Suspicion(long atMs, String text) {}

  private final Violations violations;
  private final Invariant invariant;
  private final Map<String, Suspicion> bySession = new HashMap<>();

  Suspicions(Violations violations, Invariant invariant) {
    this.violations = violations;
    this.invariant = invariant;
  }

  void add(String session, String text) {
    bySession.putIfAbsent(session, new Suspicion(violations.nowMs(), text));
  }

  /** Reports that a request of the session, sent at the given time, has succeeded. */
  void onAlive(String session, long sentAtMs) {
    Suspicion one = bySession.get(session);
    if (one != null && sentAtMs > one.atMs) {
      violations.add(invariant, one.text);
    }
  }
}
