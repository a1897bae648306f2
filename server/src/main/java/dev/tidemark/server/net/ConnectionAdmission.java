package dev.tidemark.server.net;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Timers;
import dev.tidemark.network.ClientErrorLogLimiter;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which connections a listener keeps, and which limits apply to them. Used on the shard
 * only.
 *
 * <p>A connection is treated as a client connection until its first request shows that it is from
 * another node. So on a listener that nodes use, a connection that exceeds the client limits is not
 * closed at once, but gets a short time to send that request.
 */
public final class ConnectionAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAdmission.class);
  private static final long FIRST_REQUEST_TIMEOUT_MS = 1_000;

  private final ShardNetwork clients;
  private final @Nullable ShardNetwork nodes;
  private final boolean exempt;
  private final ListenerLimit listenerLimit;
  private final Map<Connection, ConnectionLimits> admitted = new HashMap<>();
  private final Map<Connection, Pending> pending = new LinkedHashMap<>(); // oldest first

  private record Pending(String exceededLimit, Timers.Timer timeout) {}

  /**
   * Creates the admission for one listener on one shard.
   *
   * @param nodes the network for connections from other nodes; null if no node uses this listener
   * @param exempt whether this listener is exempt from max.connections (KIP-402)
   */
  public ConnectionAdmission(
      ShardNetwork clients,
      @Nullable ShardNetwork nodes,
      boolean exempt,
      ListenerLimit listenerLimit) {
    this.listenerLimit = listenerLimit;
    this.clients = clients;
    this.nodes = nodes;
    this.exempt = exempt;
  }

  ShardNetwork clients() {
    return clients;
  }

  /** Admits a new connection, or closes it and returns false if it is rejected. */
  boolean onAccepted(Connection connection) {
    String exceeded = admit(connection, clients.connections());
    if (exceeded == null) {
      return true;
    }
    if (nodes == null) {
      reject(connection, exceeded);
      return false;
    }
    int maxPending = nodes.config().maxConnections() / 2;
    if (pending.size() > maxPending) {
      rejectIfPending(pending.keySet().iterator().next());
    }
    Timers.Timer timeout =
        clients
            .shard()
            .timers()
            .schedule(FIRST_REQUEST_TIMEOUT_MS, () -> rejectIfPending(connection));
    pending.put(connection, new Pending(exceeded, timeout));
    return true;
  }

  /**
   * Returns the network that the connection belongs to. Closes the connection if it exceeds that
   * network's limits.
   */
  ShardNetwork onFirstRead(Connection connection, ByteBuf bytes) {
    if (nodes != null
        && nodes.connections().total() < nodes.config().maxConnections()
        && NodeClientIds.isFromNode(bytes)) {
      release(connection);
      admit(connection, nodes.connections());
      return nodes;
    }
    rejectIfPending(connection);
    return clients;
  }

  /** Frees the connection's slot, if it has one. */
  void release(Connection connection) {
    ConnectionLimits limits = admitted.remove(connection);
    if (limits != null) {
      limits.remove(connection.remoteAddress());
      if (isForClients(limits)) {
        listenerLimit.remove();
      }
    }
    Pending waiting = pending.remove(connection);
    if (waiting != null) {
      waiting.timeout().cancel();
    }
  }

  /** Returns the limit that the connection exceeds, or null if it was admitted. */
  private @Nullable String admit(Connection connection, ConnectionLimits limits) {
    admitted.put(connection, limits);
    String exceeded = limits.add(connection.remoteAddress(), exempt);
    String ofListener = isForClients(limits) ? listenerLimit.add() : null;
    exceeded = exceeded == null ? ofListener : exceeded;
    if (exceeded != null) {
      release(connection);
    }
    return exceeded;
  }

  private boolean isForClients(ConnectionLimits limits) {
    return limits.equals(clients.connections());
  }

  private void rejectIfPending(Connection connection) {
    Pending waiting = pending.get(connection);
    if (waiting != null) {
      release(connection);
      reject(connection, waiting.exceededLimit());
    }
  }

  private void reject(Connection connection, String limit) {
    if (clients.errorLogLimiter().shouldLog(ClientErrorLogLimiter.Kind.CONNECTION_REJECTED)) {
      LOG.warn("Rejected connection {}: {} is reached.", connection.id(), limit);
    }
    connection.close();
  }
}
