package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.jspecify.annotations.Nullable;

/** Runs the coordinator's events in order on the shard of the offsets partitions. */
final class ShardEvents implements CoordinatorEventProcessor {
  /** The most events per turn, so that a burst does not starve the shard's other work. */
  private static final int MAX_PER_TURN = 64;

  private final Shard shard;
  private final ArrayDeque<CoordinatorEvent> events = new ArrayDeque<>();
  private @Nullable Consumer<CoordinatorEvent> diversion;
  private boolean scheduled;
  private boolean closed;

  ShardEvents(Shard shard) {
    this.shard = shard;
  }

  @Override
  public void enqueueLast(CoordinatorEvent event) {
    if (!shard.isCurrent()) { // the result of a ShardExecutor task
      shard.execute(() -> enqueueResult(event));
      return;
    }
    requireOpen();
    Consumer<CoordinatorEvent> receiver = diversion;
    diversion = null;
    if (receiver == null) {
      events.addLast(event);
      schedule();
    } else {
      receiver.accept(event);
    }
  }

  /**
   * Calls the coordinator, and passes the event that it enqueues, if any, to {@code receiver},
   * which must run or complete it.
   */
  <T> T divert(Supplier<T> call, Consumer<CoordinatorEvent> receiver) {
    diversion = receiver;
    try {
      return call.get();
    } finally {
      diversion = null;
    }
  }

  private void enqueueResult(CoordinatorEvent event) {
    if (closed) {
      event.complete(new RejectedExecutionException("The group coordinator is stopped"));
    } else {
      events.addLast(event);
      schedule();
    }
  }

  @Override
  public void enqueueFirst(CoordinatorEvent event) {
    requireOpen();
    events.addFirst(event);
    schedule();
  }

  private void requireOpen() {
    if (closed) {
      throw new RejectedExecutionException("The group coordinator is stopped");
    }
  }

  private void schedule() {
    if (!scheduled) {
      shard.execute(this::runSome);
      scheduled = true;
    }
  }

  private void runSome() {
    scheduled = false;
    for (int i = 0; i < MAX_PER_TURN && !events.isEmpty(); i++) {
      run(events.removeFirst());
    }
    if (!events.isEmpty()) {
      schedule();
    }
  }

  // The runtime expects an event's exception to be passed to that event's complete method.
  @SuppressWarnings("CatchingUnchecked")
  static void run(CoordinatorEvent event) {
    try {
      event.run();
    } catch (RuntimeException | StackOverflowError e) {
      event.complete(e);
    }
  }

  @Override
  public void close() {
    closed = true;
    while (!events.isEmpty()) {
      events
          .removeFirst()
          .complete(new RejectedExecutionException("The group coordinator is stopped"));
    }
  }
}
