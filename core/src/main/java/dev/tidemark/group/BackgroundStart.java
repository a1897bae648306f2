package dev.tidemark.group;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A service that is created in the background on first use, because loading its classes takes too
 * long for a shard and too much memory for a broker that never needs it. Owned by the data shard.
 */
public final class BackgroundStart<T> {
  private final Shard shard;
  private final Supplier<T> create;
  private final Consumer<T> start;
  private final List<Runnable> awaitingStart = new ArrayList<>();
  private @Nullable T service;
  private boolean stopped;

  /** {@code create} must touch none of the shard's state; {@code start} runs on the shard. */
  public BackgroundStart(Shard shard, Supplier<T> create, Consumer<T> start) {
    this.shard = shard;
    this.create = create;
    this.start = start;
  }

  /**
   * Runs {@code action} once the service exists, or at once. Actions run in the order of the calls.
   */
  public void whenStarted(Runnable action) {
    if (service != null || stopped) {
      action.run();
      return;
    }
    if (awaitingStart.isEmpty()) {
      shard
          .background()
          .run(
              Background.GROUP_EVENTS,
              create::get,
              Reply.<T>of(this::onCreated, failure -> onCreated(null)));
    }
    awaitingStart.add(action);
  }

  /**
   * Starts the service and runs the waiting actions. If the creation failed, each action retries it
   * on the shard, and so receives the error itself.
   */
  private void onCreated(@Nullable T created) {
    List<Runnable> actions = List.copyOf(awaitingStart);
    awaitingStart.clear();
    if (created != null && service == null && !stopped) {
      service = created;
      start.accept(created);
    }
    actions.forEach(Runnable::run);
  }

  /** Call from an action passed to {@link #whenStarted}; otherwise the shard may block. */
  public T get() {
    T instance = service;
    if (instance == null) {
      if (stopped) {
        throw Errors.COORDINATOR_NOT_AVAILABLE.exception("The broker is shutting down");
      }
      instance = create.get();
      service = instance;
      start.accept(instance);
    }
    return instance;
  }

  /** The service, or null if it has not been created. */
  public @Nullable T peek() {
    return service;
  }

  /** Whether it was stopped before the service had been created. */
  public boolean isCancelled() {
    return stopped && service == null;
  }

  /** Runs the waiting actions, and prevents a later creation. */
  public void stop() {
    onCreated(null);
    stopped = true;
  }
}
