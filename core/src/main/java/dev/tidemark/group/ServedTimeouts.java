package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.server.util.timer.TimerTask;

/**
 * Postpones a group's timeout while the broker rejects requests for its offsets partition, so that
 * no member expires for time in which it was not served. Owned by the shard.
 */
final class ServedTimeouts implements Consumer<TimerTask> {
  /** Part of the name of the events that the coordinator's own timer starts. */
  private static final String TIMEOUT = "name=Timeout(";

  /** Enough for a rejected member to find its coordinator again and send a heartbeat. */
  private static final long RETURN_MS = 10_000;

  private final Shard shard;
  private final ShardEvents events;
  private final ToLongFunction<TopicPartition> lastRejectionMs;

  ServedTimeouts(Shard shard, ShardEvents events, ToLongFunction<TopicPartition> lastRejectionMs) {
    this.shard = shard;
    this.events = events;
    this.lastRejectionMs = lastRejectionMs;
  }

  /** Runs a task that is due. Only its event names the partition. */
  @Override
  public void accept(TimerTask task) {
    TimerTask _ =
        events.divert(
            () -> {
              task.run();
              return task;
            },
            event -> enqueueWhenDue(event, task.delayMs));
  }

  /** The event does nothing if a heartbeat has replaced the timeout by then. */
  private void enqueueWhenDue(CoordinatorEvent event, long timeoutMs) {
    long dueMs =
        lastRejectionMs.applyAsLong(event.key()) + Math.max(0, Math.min(RETURN_MS, timeoutMs));
    long nowMs = shard.clock().monotonicMs();
    if (dueMs > nowMs && event.toString().contains(TIMEOUT)) {
      shard.timers().schedule(dueMs - nowMs, () -> enqueueWhenDue(event, timeoutMs));
    } else {
      events.enqueueResult(event);
    }
  }
}
