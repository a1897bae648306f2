package dev.tidemark.virtual;

import dev.tidemark.env.Clock;

/** A node's clock: it begins with the node, may run fast or slow, and its wall clock may be off. */
public final class NodeClock implements Clock {
  private static final long NS_PER_MS = 1_000_000;
  private static final long MILLION = 1_000_000;

  private final Scheduler scheduler;
  private final long startWallMs;
  private final Runnable beforeRead;
  private int driftPpm;
  private long wallOffsetMs;
  private long stoppedAtNs = -1;
  private long missedNs;

  NodeClock(Scheduler scheduler, long startWallMs, int driftPpm, Runnable beforeRead) {
    this.beforeRead = beforeRead;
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
    beforeRead.run();
    long trueNs = (stoppedAtNs < 0 ? scheduler.nowNs() : stoppedAtNs) - missedNs;
    return trueNs + trueNs / MILLION * driftPpm + trueNs % MILLION * driftPpm / MILLION;
  }

  /** True time that passes while this clock shows {@code ms} more; at least as long. */
  long trueNs(long ms) {
    return ms * NS_PER_MS + (driftPpm < 0 ? ms * -driftPpm * 2 : 0);
  }

  /** Sets the wall clock forward or back without time passing, as an operator or NTP does. */
  public void jumpWallMs(long ms) {
    wallOffsetMs += ms;
  }

  /** From now on the wall clock is so far ahead of where it would be without jumps. */
  public void setWallOffsetMs(long ms) {
    wallOffsetMs = ms;
  }

  /** How much faster it runs, in millionths; to be set before any time has passed. */
  public void drift(int ppm) {
    driftPpm = ppm;
  }

  /** Stops both clocks, or lets them continue where they stopped. Timers keep true time. */
  public void setStopped(boolean stopped) {
    if (stoppedAtNs >= 0) {
      missedNs += scheduler.nowNs() - stoppedAtNs;
    }
    stoppedAtNs = stopped ? scheduler.nowNs() : -1;
  }
}
