package dev.tidemark.replica.fetch;

/**
 * Decides how many Fetch requests overlap, and spreads them over a round trip. With a single one,
 * new records wait at the leader until it returns. See
 * docs/internals/decisions/0055-fetches-overlap-across-zones.md.
 *
 * <p>The window grows with each response whose records had to wait for the request. It shrinks with
 * each empty one, so at least half of the extra requests bring records. It also shrinks when
 * responses queue up or are large, since more of them would only delay others.
 */
final class FetchWindow {
  /** Requests that are closer together cost more CPU than they save time. */
  private static final long MIN_GAP_NS = 2_000_000;

  /** A connection's first round trips include its handshake and code that is not yet compiled. */
  private static final int MIN_SAMPLES = 8;

  private static final long NS_PER_MS = 1_000_000;

  private final int maxSize;
  private final int maxBytes;
  private int size = 1;
  private int samples;
  private long minRoundTripNs = Long.MAX_VALUE;

  FetchWindow(int maxSize, int maxBytes) {
    this.maxBytes = maxBytes;
    this.maxSize = maxSize;
  }

  int size() {
    return size;
  }

  /**
   * {@code waitNs} is the part of {@code elapsedNs} that the leader waited; -1 if it does not say.
   */
  void onResponse(long elapsedNs, long waitNs, long recordBytes) {
    if (waitNs < 0) {
      reset(); // a leader of an earlier release
      return;
    }
    long roundTripNs = Math.max(0, elapsedNs - waitNs);
    minRoundTripNs = Math.min(minRoundTripNs, roundTripNs);
    samples = Math.min(MIN_SAMPLES, samples + 1);
    if (recordBytes == 0 || size * recordBytes > maxBytes || roundTripNs > 2 * minRoundTripNs) {
      size--;
    } else if (waitNs == 0 && samples == MIN_SAMPLES && (size + 1) * recordBytes <= maxBytes) {
      size++;
    }
    size = Math.max(1, Math.min(size, limit()));
  }

  private int limit() {
    return (int) Math.max(1, Math.min(maxSize, minRoundTripNs / MIN_GAP_NS));
  }

  /**
   * How long an overlapping request must still wait. One that has a new position goes sooner, since
   * commits depend on it.
   */
  long pauseMs(long sinceLastRequestNs, boolean hasNewPosition) {
    long gapNs = minRoundTripNs / (hasNewPosition ? limit() : size);
    return Math.max(0, (gapNs - sinceLastRequestNs + NS_PER_MS / 2) / NS_PER_MS);
  }

  /** Forgets what was measured, because the next connection may take another route. */
  void reset() {
    size = 1;
    samples = 0;
    minRoundTripNs = Long.MAX_VALUE;
  }
}
