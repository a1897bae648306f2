package dev.tidemark.env;

import java.util.List;

/**
 * How many connections the transport accepts; changed while it runs, on the data shard. Connections
 * that are there stay.
 */
public interface ConnectionBounds {
  /** Sets the number of connections in all, at least 0. */
  void maxConnections(int count);

  /** Sets the number of connections from one address, at least 0. */
  void maxConnectionsPerIp(int count);

  /** Sets other limits for some addresses, as pairs {@code ADDRESS:COUNT}. */
  default void maxConnectionsPerIpOverrides(List<String> pairs) {}

  /** Sets the number of new connections per second, if the transport can pace them. */
  default void maxConnectionCreationRate(int perSecond) {}

  /** For a process without a transport. */
  static ConnectionBounds none() {
    return new ConnectionBounds() {
      @Override
      public void maxConnections(int count) {}

      @Override
      public void maxConnectionsPerIp(int count) {}
    };
  }
}
