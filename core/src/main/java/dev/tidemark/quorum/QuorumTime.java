package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import org.apache.kafka.common.utils.StretchedTimer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;

/**
 * The clock for Raft, which uses one clock for both timeouts and record timestamps. It starts at
 * the wall clock time and then advances with the monotonic clock. A jump of the wall clock
 * therefore triggers no election, but record timestamps are off by that jump until a restart.
 *
 * <p>Raft reads its timeouts only once, so this class applies the {@link TimeoutFloor} and the
 * {@link Stalls} to its timers.
 */
final class QuorumTime implements Time {
  private final Clock clock;
  private final long wallAheadMs;
  private final QuorumTimeouts timeouts;
  private final TimeoutFloor floor;
  private final Stalls stalls;

  QuorumTime(Clock clock, QuorumTimeouts timeouts, TimeoutFloor floor, Stalls stalls) {
    this.stalls = stalls;
    this.timeouts = timeouts;
    this.floor = floor;
    this.clock = clock;
    this.wallAheadMs = clock.wallMs() - clock.monotonicMs();
  }

  @Override
  public long milliseconds() {
    return wallAheadMs + clock.monotonicMs();
  }

  @Override
  public long nanoseconds() {
    return clock.monotonicNs();
  }

  /**
   * Tells Raft's timers apart by their length. Those of elections last one to two election
   * timeouts, and those of leaders and followers up to 1.5 fetch timeouts. Each kind is scaled as a
   * whole, which keeps the random spread that prevents split votes.
   */
  @Override
  public Timer timer(long timeoutMs) {
    if (timeoutMs == RaftClientConfigs.NO_REQUEST_TIMEOUT_MS) { // the timer of RemoveRaftVoter
      return scaled(timeouts.requestTimeoutMs(), timeouts.requestTimeoutMs());
    }
    long electionMs = timeouts.electionTimeoutMs();
    long fetchMs = timeouts.fetchTimeoutMs();
    if (timeoutMs == fetchMs || timeoutMs == 3 * fetchMs / 2) {
      // A timeout that was shortened for a dead leader does not wait for its stalls.
      return new StretchedTimer(
          this,
          timeoutMs,
          ms -> stretch(ms, fetchMs, Math.max(floor.ms(), ms < fetchMs ? 0 : stalls.timeoutMs())));
    }
    if (timeoutMs >= electionMs && timeoutMs < 2 * electionMs) {
      return scaled(timeoutMs, electionMs);
    }
    return timeoutMs <= 3 * fetchMs / 2 ? scaled(timeoutMs, fetchMs) : Time.super.timer(timeoutMs);
  }

  private Timer scaled(long timeoutMs, long configuredMs) {
    return new StretchedTimer(this, timeoutMs, ms -> stretch(ms, configuredMs, floor.ms()));
  }

  private static long stretch(long ms, long configuredMs, long leastMs) {
    return Math.max(ms, ms * leastMs / Math.max(1, configuredMs));
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A shard must not sleep");
  }
}
