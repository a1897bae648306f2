package dev.tidemark.server.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * Admin clients of one cluster. Each has only one request per broker in flight, so calls for many
 * groups are spread over several. The further clients are created on demand. Not thread-safe.
 */
public final class AdminPool implements AutoCloseable {
  private static final int MAX_CLIENTS = 8;
  private static final int CALLS_PER_CLIENT = 32;

  private final List<Admin> clients = new ArrayList<>();
  private final @Nullable Supplier<Admin> factory;
  private int turn;

  /** The caller still owns {@code first}. */
  public AdminPool(Admin first, @Nullable Supplier<Admin> factory) {
    this.factory = factory;
    clients.add(first);
  }

  /** A pool that never grows. */
  public static AdminPool of(Admin only) {
    return new AdminPool(only, null);
  }

  public Admin first() {
    return clients.get(0);
  }

  /** The client for the next of this many calls. */
  Admin next(int calls) {
    if (factory == null) {
      return first();
    }
    turn = (turn + 1) % Math.min(MAX_CLIENTS, 1 + calls / CALLS_PER_CLIENT);
    if (turn == clients.size()) {
      clients.add(factory.get());
    }
    return clients.get(turn);
  }

  @Override
  public void close() {
    clients.stream().skip(1).forEach(client -> client.close(Duration.ZERO));
  }
}
