package dev.tidemark.group;

import dev.tidemark.env.Clock;
import org.apache.kafka.common.utils.Time;

/** Adapts a shard's clock to Kafka's {@link Time}. Sleeping is not supported. */
public record ShardTime(Clock clock) implements Time {
  /** Thread-local, because Kafka's coordinator has one clock for timestamps and for expiry. */
  private static final ThreadLocal<Boolean> IS_EXPIRING = new ThreadLocal<>();

  /** Runs {@code work} with {@link Clock#expiryMs} in place of the wall time. */
  static void whileExpiring(Runnable work) {
    IS_EXPIRING.set(true);
    try {
      work.run();
    } finally {
      IS_EXPIRING.remove();
    }
  }

  @Override
  public long milliseconds() {
    return IS_EXPIRING.get() != null ? clock.expiryMs() : clock.wallMs();
  }

  @Override
  public long hiResClockMs() {
    return clock.monotonicMs();
  }

  @Override
  public long nanoseconds() {
    return clock.monotonicNs();
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A shard does not sleep");
  }
}
