package dev.tidemark.share;

import dev.tidemark.env.Clock;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;

/**
 * The timeouts of one share partition's locks. Kafka cancels a task without notice, so canceled
 * ones are dropped when they are first in line or when the queue has doubled. Nothing here runs a
 * task by itself.
 */
final class LockTimer implements Timer {
  private static final int MIN_SWEEP_SIZE = 64;

  private record Lock(long expiryMs, long sequence, TimerTask task) {}

  private final Clock clock;
  private final PriorityQueue<Lock> locks =
      new PriorityQueue<>(
          Comparator.comparingLong(Lock::expiryMs).thenComparingLong(Lock::sequence));
  private long added;
  private int sweepAt = MIN_SWEEP_SIZE;

  LockTimer(Clock clock) {
    this.clock = clock;
  }

  @Override
  public void add(TimerTask task) {
    locks.add(new Lock(clock.monotonicMs() + task.delayMs, added++, task));
    if (locks.size() >= sweepAt) {
      locks.removeIf(lock -> lock.task.isCancelled());
      sweepAt = 2 * locks.size() + MIN_SWEEP_SIZE;
    }
  }

  /** When the next lock expires, on the monotonic clock; {@code Long.MAX_VALUE} without locks. */
  long nextExpiryMs() {
    while (!locks.isEmpty() && locks.element().task.isCancelled()) {
      locks.remove();
    }
    return locks.isEmpty() ? Long.MAX_VALUE : locks.element().expiryMs;
  }

  /** Ends the locks that expire before {@code timeMs}, and returns their number. */
  long expireBefore(long timeMs) {
    long count = 0;
    while (nextExpiryMs() < timeMs) {
      locks.remove().task.run();
      count++;
    }
    return count;
  }

  @Override
  public boolean advanceClock(long timeoutMs) {
    return false;
  }

  @Override
  public int size() {
    return locks.size();
  }

  @Override
  public void close() {
    locks.clear();
  }
}
