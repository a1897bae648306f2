package dev.tidemark.env;

import java.util.List;

/**
 * The transport's connection limits. They can be changed at runtime, on the data shard. Existing
 * connections stay open.
 */
public interface ConnectionBounds {
  /** Sets the limit on all connections, at least 0. */
  void maxConnections(int count);

  /** Sets the limit on connections from one address, at least 0. */
  void maxConnectionsPerIp(int count);

  /** Overrides the per-address limit for some addresses, given as {@code ADDRESS:COUNT} pairs. */
  default void maxConnectionsPerIpOverrides(List<String> pairs) {}

  /** Sets the limit on new connections per second, if the transport supports one. */
  default void maxConnectionCreationRate(int perSecond) {}

  /** An implementation that does nothing, for a process without a transport. */
  static ConnectionBounds none() {
    return new ConnectionBounds() {
      @Override
      public void maxConnections(int count) {}

      @Override
      public void maxConnectionsPerIp(int count) {}
    };
  }
}
