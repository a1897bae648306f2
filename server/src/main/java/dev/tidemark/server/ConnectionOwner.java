package dev.tidemark.server;

import dev.tidemark.env.Connection;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Where a connection comes from: a listener, or this node's own call. Used on the shard only. */
interface ConnectionOwner {
  /** The listener's name, as {@link Connection#listenerName}. */
  String name();

  /** As {@link Connection#securityProtocol}. */
  String securityProtocol();

  ShardNetwork network();

  /** It stands; who hears of it, or null when it was closed at once. */
  Connection.@Nullable Listener accepted(NettyConnection connection);

  /** True when this node opened the connection, so that it receives responses. */
  boolean isOutbound();

  /** Returns the network whose limits apply from the first read on; may close the connection. */
  default ShardNetwork classify(NettyConnection connection, ByteBuf firstBytes) {
    return network();
  }

  void closed(NettyConnection connection);
}
