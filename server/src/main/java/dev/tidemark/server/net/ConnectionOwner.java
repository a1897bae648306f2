package dev.tidemark.server.net;

import dev.tidemark.env.Connection;
import io.netty.buffer.ByteBuf;

/**
 * The listener that accepted a connection, or the dialer that opened it. Used on the shard only.
 */
interface ConnectionOwner {
  /** The listener's name, as {@link Connection#listenerName}. */
  String name();

  /** As {@link Connection#securityProtocol}. */
  String securityProtocol();

  ShardNetwork network();

  /** Counts a TCP connection before any handshake; returns false if it was rejected and closed. */
  boolean admit(NettyConnection connection);

  /** Called once the connection can carry frames; returns the listener for its events. */
  Connection.Listener accepted(NettyConnection connection);

  /** True when this node opened the connection, so that it receives responses. */
  boolean isOutbound();

  /** Returns the network whose limits apply from the first read on; may close the connection. */
  default ShardNetwork classify(NettyConnection connection, ByteBuf firstBytes) {
    return network();
  }

  void closed(NettyConnection connection);
}
