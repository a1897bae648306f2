package dev.tidemark.share;

/** The delays between attempts to reach another broker. */
final class Backoff {
  private static final long MIN_MS = 10;
  private static final long MAX_MS = 500;
  private static final int MAX_DOUBLINGS = 10;

  private Backoff() {}

  /** The delay after the given number of earlier failures. */
  static long delayMs(int failures) {
    return Math.min(MAX_MS, MIN_MS << Math.min(failures, MAX_DOUBLINGS));
  }
}
