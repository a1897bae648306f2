package dev.tidemark.server.net;

import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.env.Connection;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.server.tls.ListenerTls;
import dev.tidemark.shard.ShardPlacement;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.SocketChannelConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A listening socket. The first shard accepts connections, and assigns each one permanently to the
 * shard with the fewest connections, among those that {@linkplain
 * ShardPlacement#firstWithConnections take any}.
 */
public final class NettyListener {
  private final ShardNetwork network;
  private final @Nullable ListenerTls tls;
  private final String name;
  private final String securityProtocol;
  private final List<ShardConnections> shards = new ArrayList<>();
  private final AtomicLong connectionCounter = new AtomicLong();
  private final List<ConnectionRate> rates = new ArrayList<>();
  private volatile List<ShardConnections> shardsInUse = List.of();
  private @Nullable ServerChannel server;
  private @Nullable Future<?> resumption;

  /**
   * A listener's part on one shard.
   *
   * @param admission decides which connections are kept
   * @param onAccept returns the listener for a new connection's events; called on the shard
   */
  public record OnShard(ConnectionAdmission admission, Connection.Acceptor onAccept) {}

  public NettyListener(
      List<OnShard> parts, String name, String securityProtocol, @Nullable ListenerTls tls) {
    this.network = parts.get(0).admission().clients();
    if (ListenerProtocols.usesTls(securityProtocol) != (tls != null)) {
      throw new IllegalArgumentException("TLS does not match " + name + ":" + securityProtocol);
    }
    this.tls = tls;
    this.name = name;
    this.securityProtocol = securityProtocol;
    parts.forEach(part -> shards.add(new ShardConnections(part.admission(), part.onAccept())));
  }

  /**
   * Binds {@code address}; port 0 picks a free port. Connections wait in the backlog until {@link
   * #accept}. Must not be called on the shard.
   *
   * @return the address with the actual port
   * @throws IOException if the port is in use or not permitted
   */
  public InetSocketAddress bind(InetSocketAddress address)
      throws IOException, InterruptedException {
    NetworkConfig limits = network.config();
    NettyShard shard = network.shard();
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(shard.loop())
            .channelFactory(() -> shard.io().newServerChannel(address))
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.SO_BACKLOG, limits.backlog())
            .option(ChannelOption.SO_REUSEADDR, true)
            .handler(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext context, Object accepted) {
                    leastBusy().adopt((SocketChannel) accepted);
                    pauseIfTooFast(context.channel());
                  }
                })
            .childHandler(new ChannelInboundHandlerAdapter()); // required, but never reached
    if (limits.receiveBufferBytes() >= 0) {
      bootstrap.option(ChannelOption.SO_RCVBUF, limits.receiveBufferBytes());
    }
    ChannelFuture bound = bootstrap.bind(address).await();
    if (!bound.isSuccess()) {
      throw new BindFailedException(name, address, bound.cause());
    }
    server = (ServerChannel) bound.channel();
    return (InetSocketAddress) bound.channel().localAddress();
  }

  /** Adds a connection rate limit, which other listeners may share. Call before {@link #bind}. */
  public void limitTo(ConnectionRate rate) {
    rates.add(rate);
  }

  private void pauseIfTooFast(Channel listening) {
    long pauseNs = 0;
    for (ConnectionRate rate : rates) {
      pauseNs = Math.max(pauseNs, rate.onAcceptedPauseNs());
    }
    if (pauseNs > 0) {
      listening.config().setAutoRead(false);
      if (resumption != null) {
        // A pause may already be running, since NIO accepts connections in batches.
        resumption.cancel(false);
      }
      resumption =
          listening
              .eventLoop()
              .schedule(() -> listening.config().setAutoRead(true), pauseNs, TimeUnit.NANOSECONDS);
    }
  }

  /** Starts accepting connections. */
  public void accept() {
    accept(shards.size());
  }

  /** Starts accepting connections for a broker that uses only the first {@code count} shards. */
  public void accept(int count) {
    shardsInUse = shards.subList(new ShardPlacement(count).firstWithConnections(), count);
    ServerChannel open = server;
    if (open == null) {
      throw new IllegalStateException("listener " + name + " is not bound yet");
    }
    open.config().setAutoRead(true);
  }

  /**
   * Returns the shard with the fewest connections. Ties are broken at random; otherwise clients
   * that open connections in pairs could put all their busy ones on the same shard.
   */
  private ShardConnections leastBusy() {
    List<ShardConnections> candidates = shardsInUse;
    int count = candidates.size();
    int first = count == 1 ? 0 : ThreadLocalRandom.current().nextInt(count);
    ShardConnections least = candidates.get(first);
    for (int i = 1; i < count; i++) {
      ShardConnections other = candidates.get((first + i) % count);
      if (other.sockets.get() < least.sockets.get()) {
        least = other;
      }
    }
    return least;
  }

  /** Stops accepting and closes all connections. Call once, on any thread. */
  public void close() throws InterruptedException {
    ServerChannel open = server;
    try {
      if (open != null) {
        open.close().await();
      }
    } finally {
      shards.forEach(one -> one.network().shard().executeCleanup(one::closeConnections));
    }
  }

  /** Reports the connection metrics. Callable on any thread. */
  public void visit(MetricVisitor visitor) {
    List<String> labels = List.of("listener", name);
    int open = shards.stream().mapToInt(one -> one.connections.size()).sum();
    visitor.gauge("kafka_server_socketservermetrics_connection_count", labels, open);
    // The same, as Strimzi's exporter rules spell it.
    visitor.gauge("kafka_server_socket_server_metrics_connection_count", labels, open);
    visitor.counter(
        "kafka_server_socketservermetrics_connection_creation_total",
        labels,
        connectionCounter.get());
  }

  /** The connections on one shard. */
  private final class ShardConnections implements ConnectionOwner {
    private final ConnectionAdmission admission;
    private final Connection.Acceptor onAccept;
    private final Set<NettyConnection> connections = ConcurrentHashMap.newKeySet();

    /** The number of open sockets, including those that the shard has not registered yet. */
    private final AtomicInteger sockets = new AtomicInteger();

    ShardConnections(ConnectionAdmission admission, Connection.Acceptor onAccept) {
      this.admission = admission;
      this.onAccept = onAccept;
    }

    void adopt(SocketChannel channel) {
      sockets.incrementAndGet();
      var unused = channel.closeFuture().addListener(closed -> sockets.decrementAndGet());
      channel
          .pipeline()
          .addLast(
              new ChannelInitializer<SocketChannel>() {
                @Override
                protected void initChannel(SocketChannel registered) {
                  initialize(registered);
                }
              });
      EventLoop loop = network().shard().loop();
      unused = loop.register(channel);
    }

    private void initialize(SocketChannel channel) {
      NetworkConfig limits = network().config();
      SocketChannelConfig config = channel.config();
      config.setTcpNoDelay(true).setAllowHalfClosure(true);
      config.setAllocator(network().memory().allocator());
      config.setMessageSizeEstimator(WholeSizeEstimator.INSTANCE);
      if (limits.receiveBufferBytes() >= 0) {
        config.setReceiveBufferSize(limits.receiveBufferBytes());
      }
      if (limits.sendBufferBytes() >= 0) {
        config.setSendBufferSize(limits.sendBufferBytes());
      }
      NettyConnection connection =
          new NettyConnection(channel, this, connectionCounter.getAndIncrement());
      channel.pipeline().addLast(connection);
      if (tls != null) {
        tls.accept(channel, connection::onSecured, connection::onTlsFailure);
      }
    }

    void closeConnections() {
      List.copyOf(connections).forEach(NettyConnection::close);
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String securityProtocol() {
      return securityProtocol;
    }

    @Override
    public ShardNetwork network() {
      return admission.clients();
    }

    @Override
    public boolean admit(NettyConnection connection) {
      connections.add(connection);
      return admission.onAccepted(connection);
    }

    @Override
    public Connection.Listener accepted(NettyConnection connection) {
      return onAccept.onConnected(connection);
    }

    @Override
    public boolean isOutbound() {
      return false;
    }

    @Override
    public ShardNetwork classify(NettyConnection connection, ByteBuf firstBytes) {
      return admission.onFirstRead(connection, firstBytes);
    }

    @Override
    public void closed(NettyConnection connection) {
      connections.remove(connection);
      admission.release(connection);
    }
  }
}
