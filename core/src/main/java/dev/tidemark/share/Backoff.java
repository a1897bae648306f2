package dev.tidemark.share;

/** The delays between attempts. */
final class Backoff {
  private static final long MIN_MS = 10;
  private static final long MAX_MS = 500;
  private static final long MIN_PAUSE_MS = 1_000;
  static final long MAX_PAUSE_MS = 60_000;
  private static final int MAX_DOUBLINGS = 10;

  private Backoff() {}

  /** The delay of a call to another broker, after the given number of earlier failures. */
  static long delayMs(int failures) {
    return Math.min(MAX_MS, MIN_MS << Math.min(failures, MAX_DOUBLINGS));
  }

  /** Like {@link #delayMs}, for a failure that an application or an admin has to end. */
  static long pauseMs(int failures) {
    return Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS << Math.clamp(failures, 0, MAX_DOUBLINGS));
  }
}
