package dev.tidemark.server;

import dev.tidemark.env.Connection;
import io.netty.buffer.ByteBuf;

/** Where a connection comes from: a listener, or this node's own call. Used on the shard only. */
interface ConnectionOwner {
  /** The listener's name, as {@link Connection#listenerName}. */
  String name();

  /** As {@link Connection#securityProtocol}. */
  String securityProtocol();

  ShardNetwork network();

  /** Counts a TCP connection, before any handshake; false when it was closed at once. */
  boolean admit(NettyConnection connection);

  /** It can carry frames; returns who hears of it. */
  Connection.Listener accepted(NettyConnection connection);

  /** True when this node opened the connection, so that it receives responses. */
  boolean isOutbound();

  /** Returns the network whose limits apply from the first read on; may close the connection. */
  default ShardNetwork classify(NettyConnection connection, ByteBuf firstBytes) {
    return network();
  }

  void closed(NettyConnection connection);
}
