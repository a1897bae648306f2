package dev.tidemark.controller.loop;

import static java.util.Objects.requireNonNull;

import dev.tidemark.controller.loop.AdminOperation.Kind;
import dev.tidemark.env.Clock;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/** The admin operations that wait for the controller. Clients take turns. */
public final class AdminQueue {
  public static final int MAX_WAITING = 10_000;

  /** How long the control shard may spend on filling one batch, while heartbeats wait. */
  private static final long MAX_FILL_MS = 50;

  private final RoundRobinQueue<Owner, AdminOperation<?>> queue =
      new RoundRobinQueue<>(MAX_WAITING);
  private final Clock clock;

  /** The operation that did not fit into the last batch. It runs next, by itself. */
  private @Nullable AdminOperation<?> leftOver;

  private record Owner(String client, Kind kind) {}

  AdminQueue(Clock clock) {
    this.clock = clock;
  }

  void add(AdminOperation<?> operation) {
    AdminOperation<?> evicted =
        queue.add(new Owner(operation.client(), operation.kind()), operation);
    if (evicted != null) {
      evicted
          .reply()
          .fail(
              new ThrottlingQuotaExceededException(
                  "The controller has %d operations queued, and no client has more than this one; try again"
                      .formatted(MAX_WAITING)));
    }
  }

  boolean isEmpty() {
    return leftOver == null && queue.isEmpty();
  }

  /** Removes the next operation. The queue must not be empty. */
  AdminOperation<?> remove() {
    AdminOperation<?> next = leftOver != null ? leftOver : queue.poll(any -> true);
    leftOver = null;
    return requireNonNull(next);
  }

  /**
   * Removes the next operation and those that can share its commit. Returns them as one operation,
   * which must run at once on {@code image}.
   */
  AdminOperation<?> removeBatch(MetadataImage image) {
    boolean isLeftOver = leftOver != null;
    AdminOperation<?> first = remove();
    if (isLeftOver || first.kind() == Kind.UNSHARED || queue.isEmpty()) {
      return first;
    }
    SharedBatch batch = new SharedBatch(image);
    long endMs = clock.monotonicMs() + MAX_FILL_MS;
    AdminOperation<?> next = first;
    while (next != null && batch.add(next)) {
      boolean hasRoom = !batch.isFull() && clock.monotonicMs() < endMs;
      next = hasRoom ? queue.poll(owner -> owner.kind() == first.kind()) : null;
    }
    leftOver = next;
    return new AdminOperation<>(first.client(), first.kind(), same -> batch.decision(), batch);
  }
}
