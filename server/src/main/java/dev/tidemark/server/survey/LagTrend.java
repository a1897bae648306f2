package dev.tidemark.server.survey;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Predicts when a link catches up, from how its lag in offsets has shrunk since its peak in the
 * last minute. It starts at the peak because the lag grows while mirrors start, which says nothing
 * of the rate. Thread-safe.
 */
public final class LagTrend {
  private static final long WINDOW_MS = 60_000;

  /** Bounds the number of samples, however many pages poll. */
  private static final long MIN_INTERVAL_MS = 1_000;

  private record Sample(long lagOffsets, long atMs) {}

  /** The lags descend, so the first is the peak. */
  private final Deque<Sample> samples = new ArrayDeque<>();

  /** Returns the state with a prediction, if there is one. {@code atMs} is a monotonic time. */
  public synchronized LinkState add(LinkState state, long atMs) {
    // A mirror that drops out of the sum would look like progress.
    if (!state.isEveryMirrorMeasured() || state.link().bytesPerSecond() == 0) {
      samples.clear();
      return state;
    }
    long lag = state.lagOffsets();
    samples.removeIf(one -> one.lagOffsets <= lag || atMs - one.atMs > WINDOW_MS);
    Sample peak = samples.peekFirst();
    if (peak == null || atMs - samples.getLast().atMs >= MIN_INTERVAL_MS) {
      samples.addLast(new Sample(lag, atMs));
    }
    if (peak == null || atMs <= peak.atMs) {
      return state;
    }
    double seconds = (atMs - peak.atMs) / 1000.0 * lag / (peak.lagOffsets - lag);
    return state.withCatchUpSeconds((long) Math.ceil(seconds));
  }
}
