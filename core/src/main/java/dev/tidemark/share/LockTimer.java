package dev.tidemark.share;

import dev.tidemark.env.Clock;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.apache.kafka.server.util.timer.Timer;
import org.apache.kafka.server.util.timer.TimerTask;
import org.apache.kafka.server.util.timer.TimerTaskEntry;

/**
 * The timeouts of one share partition's locks. Kafka cancels a task without notice, so canceled
 * ones are dropped when they are first in line or when the queue has doubled. Nothing here runs a
 * task by itself.
 */
final class LockTimer implements Timer {
  private static final int MIN_SWEEP_SIZE = 64;

  /** Kafka counts a task without an entry as canceled. */
  private record Lock(long expiryMs, long sequence, TimerTaskEntry entry) {}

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
    long expiryMs = clock.monotonicMs() + task.delayMs;
    locks.add(new Lock(expiryMs, added++, new TimerTaskEntry(task, expiryMs)));
    if (locks.size() >= sweepAt) {
      locks.removeIf(lock -> lock.entry.cancelled());
      sweepAt = 2 * locks.size() + MIN_SWEEP_SIZE;
    }
  }

  /** When the next lock expires, on the monotonic clock; {@code Long.MAX_VALUE} without locks. */
  long nextExpiryMs() {
    while (!locks.isEmpty() && locks.element().entry.cancelled()) {
      locks.remove();
    }
    return locks.isEmpty() ? Long.MAX_VALUE : locks.element().expiryMs;
  }

  /** Ends the locks that expire before {@code timeMs}, and returns their number. */
  long expireBefore(long timeMs) {
    long count = 0;
    while (nextExpiryMs() < timeMs) {
      locks.remove().entry.timerTask.run();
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
