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
 * The listening socket and its connections, all on one event loop. Codec and routes load with the
 * first connection.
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

  /** {@code security} prepares each channel that is kept. */
  public HttpEndpoint(Supplier<Router> routes, Consumer<Channel> security) {
    this.security = security;
    this.routes = routes;
  }

  /**
   * Binds with a bootstrap that has its event loop and transport. Stopping that loop closes
   * everything.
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
      // Silent or unauthenticated peers must not lock out a health check. On a tie, the oldest is
      // closed.
      connections.stream()
          .filter(HttpConnection::isDispensable)
          .max(Comparator.comparingInt(HttpConnection::secondsInState))
          .ifPresent(HttpConnection::close);
    }
    if (connections.size() >= MAX_CONNECTIONS) {
      var unused = channel.close();
      return;
    }
    HttpConnection connection = new HttpConnection(channel, router, memory, connections::remove);
    connections.add(connection);
    connection.start();
    security.accept(channel);
  }
}
