package dev.tidemark.virtual;

import dev.tidemark.env.Clock;

/** A node's clock, which may run fast or slow, and whose wall time may be offset. */
public final class NodeClock implements Clock {
  private static final long NS_PER_MS = 1_000_000;
  private static final long MILLION = 1_000_000;

  private final Scheduler scheduler;
  private final long startWallMs;
  private final SimNode node;
  private int driftPpm;
  private long wallOffsetMs;
  private long stoppedAtNs = -1;
  private long missedNs;

  NodeClock(Scheduler scheduler, long startWallMs, int driftPpm, SimNode node) {
    this.node = node;
    this.scheduler = scheduler;
    this.startWallMs = startWallMs;
    this.driftPpm = driftPpm;
  }

  @Override
  public long wallMs() {
    return startWallMs + wallOffsetMs + monotonicNs() / NS_PER_MS;
  }

  @Override
  public long monotonicNs() {
    node.onPortCall(PortCall.CLOCK);
    long trueNs = (stoppedAtNs < 0 ? scheduler.nowNs() : stoppedAtNs) - missedNs;
    return trueNs + trueNs / MILLION * driftPpm + trueNs % MILLION * driftPpm / MILLION;
  }

  /** A scheduler duration in which this clock advances by at least {@code ms}. */
  long trueNs(long ms) {
    return ms * NS_PER_MS + (driftPpm < 0 ? ms * -driftPpm * 2 : 0);
  }

  /** Sets the wall clock forward or back without time passing, as an operator or NTP does. */
  public void jumpWallMs(long ms) {
    wallOffsetMs += ms;
  }

  /** Whether the wall clock is more than an hour ahead, which its node must notice. */
  public boolean isFarAhead() {
    return wallOffsetMs > 3_600_000;
  }

  /** Sets the total offset of the wall clock, replacing earlier jumps. */
  public void setWallOffsetMs(long ms) {
    wallOffsetMs = ms;
  }

  /** Sets how much faster the clock runs, in parts per million. Call before any time has passed. */
  public void drift(int ppm) {
    driftPpm = ppm;
  }

  /**
   * Stops both clocks, or resumes them where they stopped. Timers keep following the scheduler's
   * time.
   */
  public void setStopped(boolean stopped) {
    if (stoppedAtNs >= 0) {
      missedNs += scheduler.nowNs() - stoppedAtNs;
    }
    stoppedAtNs = stopped ? scheduler.nowNs() : -1;
  }
}
