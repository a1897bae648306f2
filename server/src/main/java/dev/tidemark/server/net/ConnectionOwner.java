package dev.tidemark.server.net;

import dev.tidemark.env.Connection;
import io.netty.buffer.ByteBuf;

/**
 * The listener that accepted a connection, or the dialer that opened it. Used on the shard only.
 */
interface ConnectionOwner {
  /** The value for {@link Connection#listenerName}. */
  String name();

  /** The value for {@link Connection#securityProtocol}. */
  String securityProtocol();

  ShardNetwork network();

  /** Counts a TCP connection before any handshake; returns false if it was rejected and closed. */
  boolean admit(NettyConnection connection);

  /** Called once the connection can carry frames; returns the listener for its events. */
  Connection.Listener accepted(NettyConnection connection);

  /** True when this node opened the connection, so that it receives responses. */
  boolean isOutbound();

  /**
   * Called with the first bytes read. Returns the network whose limits apply to the connection from
   * then on; may close the connection.
   */
  default ShardNetwork classify(NettyConnection connection, ByteBuf firstBytes) {
    return network();
  }

  void closed(NettyConnection connection);
}
