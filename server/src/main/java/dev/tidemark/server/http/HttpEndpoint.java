package dev.tidemark.server.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The listening socket and its connections, all on one event loop. The HTTP codec and the routes
 * are not loaded until the first connection.
 */
public final class HttpEndpoint {
  static final int MAX_CONNECTIONS = 256;
  private static final int HEAP_SHARE = 16;

  private final Supplier<Router> routes;
  private final Consumer<Channel> security;
  private final MemoryBudget memory =
      new MemoryBudget(Runtime.getRuntime().maxMemory() / HEAP_SHARE);
  private final Set<HttpConnection> connections = new LinkedHashSet<>();
  private @Nullable Router router;

  /** {@code security} is applied to each accepted channel, for example to add TLS. */
  public HttpEndpoint(Supplier<Router> routes, Consumer<Channel> security) {
    this.security = security;
    this.routes = routes;
  }

  /**
   * Binds the socket. The bootstrap must already have its event loop and transport; stopping that
   * loop closes the socket and all connections.
   */
  public ChannelFuture bind(ServerBootstrap bootstrap, InetSocketAddress address) {
    return bootstrap
        .option(ChannelOption.SO_REUSEADDR, true)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childHandler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel channel) {
                accept(channel);
              }
            })
        .bind(address);
  }

  void accept(Channel channel) {
    if (router == null) {
      router = routes.get();
    }
    if (connections.size() >= MAX_CONNECTIONS) {
      // Close the dispensable connection that has been in its state longest (on a tie, the oldest),
      // so that silent or unauthenticated peers cannot lock out a health check.
      connections.stream()
          .filter(HttpConnection::isDispensable)
          .max(Comparator.comparingInt(HttpConnection::secondsInState))
          .ifPresent(HttpConnection::close);
    }
    if (connections.size() >= MAX_CONNECTIONS) {
      var _ = channel.close();
      return;
    }
    HttpConnection connection = new HttpConnection(channel, router, memory, connections::remove);
    connections.add(connection);
    connection.start();
    security.accept(channel);
  }
}
