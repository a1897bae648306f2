package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import org.apache.kafka.common.utils.Time;

/**
 * The clock for Raft, which uses one clock for both timeouts and record timestamps. It starts at
 * the wall clock time and then advances with the monotonic clock. A jump of the wall clock
 * therefore triggers no election, but record timestamps are off by that jump until a restart.
 */
final class QuorumTime implements Time {
  private final Clock clock;
  private final long wallAheadMs;

  QuorumTime(Clock clock) {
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

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A shard must not sleep");
  }
}
