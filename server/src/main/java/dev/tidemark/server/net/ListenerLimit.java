package dev.tidemark.server.net;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.config.SupportedConfigs;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Counts one listener's client connections on all shards against that listener's max.connections.
 * Thread-safe.
 */
public final class ListenerLimit {
  private final String key;
  private final int max;
  private final AtomicInteger count = new AtomicInteger();

  private ListenerLimit(String key, int max) {
    this.key = key;
    this.max = max;
  }

  static ListenerLimit none() {
    return new ListenerLimit("", Integer.MAX_VALUE);
  }

  public static ListenerLimit of(BrokerConfig config, String listener) {
    return new ListenerLimit(
        SecurityConfigs.prefixOf(listener) + SupportedConfigs.MAX_CONNECTIONS.name(),
        config.security().limitOf(listener, SupportedConfigs.MAX_CONNECTIONS));
  }

  /** Counts a connection, and returns the limit as key=value if it is exceeded. */
  @Nullable String add() {
    return count.incrementAndGet() > max ? key + "=" + max : null;
  }

  void remove() {
    count.decrementAndGet();
  }
}
