package org.apache.kafka.common.utils;

import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * A timer whose timeout may change while it runs. This class is in Kafka's package because the
 * constructor of {@link Timer} is package-private.
 */
@NullMarked
public final class StretchedTimer extends Timer {
  private final LongUnaryOperator stretch;

  /** {@code stretch} maps the timeout that was set to the one that applies now, in milliseconds. */
  public StretchedTimer(Time time, long timeoutMs, LongUnaryOperator stretch) {
    super(time, timeoutMs);
    this.stretch = stretch;
  }

  @Override
  public long remainingMs() {
    return Math.max(0, stretch.applyAsLong(timeoutMs()) - elapsedMs());
  }

  @Override
  public boolean isExpired() {
    return remainingMs() == 0;
  }
}
