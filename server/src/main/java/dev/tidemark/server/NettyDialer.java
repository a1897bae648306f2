package dev.tidemark.server;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.server.tls.ListenerTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connections of this node to others, on one shard. What they receive is not counted against the
 * memory for clients' requests, for clients may wait for it.
 */
public final class NettyDialer implements Dialer {
  private static final Logger LOG = LoggerFactory.getLogger(NettyDialer.class);

  /** The listener's name of connections that no listener accepted. */
  static final String NAME = "OUTBOUND";

  private final ShardNetwork network;
  private final Set<NettyConnection> connections = new LinkedHashSet<>();
  private final Map<String, InetAddress> lastConnected = new HashMap<>();
  private long connectionCounter;
  private boolean closed;

  /**
   * @param network for these connections alone: its bounds for memory hold for what others answer
   */
  public NettyDialer(ShardNetwork network) {
    this.network = network;
  }

  @Override
  public void connect(String host, int port, long timeoutMs, Attempt attempt) {
    resolve(host, port, null, timeoutMs, attempt);
  }

  /** A dialer for one listener of other nodes; the timeout includes the handshake. */
  Dialer with(@Nullable ListenerTls tls) {
    return (host, port, timeoutMs, attempt) -> resolve(host, port, tls, timeoutMs, attempt);
  }

  private void resolve(
      String host, int port, @Nullable ListenerTls tls, long timeoutMs, Attempt attempt) {
    NettyShard shard = network.shard();
    shard
        .background()
        .run(
            "resolve " + host, // a name server that is slow for one name holds up no other
            () -> List.of(InetAddress.getAllByName(host)),
            (addresses, failure) -> {
              if (addresses == null) {
                attempt.onUnreachable(String.valueOf(failure));
              } else {
                connect(host, addresses, port, tls, timeoutMs, attempt);
              }
            });
  }

  /** Connects to a host that is resolved, beginning with the address that worked last. */
  void connect(
      String host,
      List<InetAddress> addresses,
      int port,
      @Nullable ListenerTls tls,
      long timeoutMs,
      Attempt attempt) {
    ArrayDeque<InetAddress> ordered = new ArrayDeque<>(addresses);
    InetAddress preferred = lastConnected.get(host);
    if (preferred != null && ordered.remove(preferred)) {
      ordered.addFirst(preferred);
    }
    new Call(host, ordered, port, tls, nowMs() + timeoutMs, attempt).tryNext();
  }

  private long nowMs() {
    return network.shard().clock().monotonicMs();
  }

  /** One attempt, at each address of the host in turn. The addresses share the timeout. */
  private final class Call {
    private final String host;
    private final ArrayDeque<InetAddress> addresses;
    private final int port;
    private final @Nullable ListenerTls tls;
    private final long deadlineMs;
    private final Attempt attempt;
    private @Nullable String unreachable;

    Call(
        String host,
        ArrayDeque<InetAddress> addresses,
        int port,
        @Nullable ListenerTls tls,
        long deadlineMs,
        Attempt attempt) {
      this.host = host;
      this.addresses = addresses;
      this.port = port;
      this.tls = tls;
      this.deadlineMs = deadlineMs;
      this.attempt = attempt;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the listener hears of its end
    void tryNext() {
      if (closed) {
        attempt.onUnreachable("this node stops");
        return;
      }
      NettyShard shard = network.shard();
      long startMs = nowMs();
      long timeoutMs = Math.max(1, (deadlineMs - startMs) / addresses.size());
      new Bootstrap()
          .group(shard.loop())
          .disableResolver() // the address is resolved; it would start a thread at the shard's end
          .channelFactory(() -> shard.io().newChannel())
          .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeoutMs))
          .option(ChannelOption.TCP_NODELAY, true)
          .option(ChannelOption.ALLOCATOR, network.memory().allocator())
          .option(ChannelOption.MESSAGE_SIZE_ESTIMATOR, WholeSizeEstimator.INSTANCE)
          .handler(
              new ChannelInitializer<SocketChannel>() {
                @Override
                protected void initChannel(SocketChannel channel) {
                  channel.pipeline().addLast(new Calling(channel, Call.this));
                }
              })
          .connect(new InetSocketAddress(addresses.remove(), port))
          .addListener(
              result -> {
                Throwable cause = result.cause();
                if (cause != null) {
                  failed(cause, nowMs() - startMs);
                }
              });
    }

    /** A host that says so itself is told from one that is not reached. */
    private void failed(Throwable cause, long elapsedMs) {
      if (network.shard().io().isRefusal(cause, elapsedMs)) {
        refused();
      } else {
        unreachable = String.valueOf(cause.getMessage());
        goOn();
      }
    }

    void refused() {
      goOn();
    }

    private void goOn() {
      if (!addresses.isEmpty()) {
        tryNext();
      } else if (unreachable != null) {
        attempt.onUnreachable(unreachable);
      } else {
        attempt.onRefused();
      }
    }

    Connection.Listener connected(NettyConnection connection) {
      lastConnected.put(host, connection.remoteAddress());
      return attempt.onConnected(connection);
    }
  }

  /** Closes every connection and refuses new ones; callable anywhere. */
  public void close() {
    network
        .shard()
        .giveBack(
            () -> {
              closed = true;
              new ArrayList<>(connections).forEach(NettyConnection::close);
            });
  }

  /** Stands in the pipeline until the connection stands, and makes way for it. */
  private final class Calling extends ChannelInboundHandlerAdapter implements ConnectionOwner {
    private final SocketChannel channel;
    private final Call call;
    private boolean reported;
    private @Nullable String failure;

    Calling(SocketChannel channel, Call call) {
      this.channel = channel;
      this.call = call;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      if (isItsOwnPeer(channel)) {
        var unused = channel.close();
        call.refused();
        return;
      }
      NettyConnection connection = new NettyConnection(channel, this, connectionCounter++);
      channel.pipeline().replace(this, "connection", connection);
      connection.channelActive(channel.pipeline().context(connection));
      if (call.tls != null) {
        call.tls.connect(
            channel,
            call.host,
            call.port,
            Math.max(1, call.deadlineMs - nowMs()),
            () -> connection.onSecured(Optional.empty()),
            this::onTlsFailure);
      }
    }

    private void onTlsFailure(String why) {
      failure = why;
      if (network.mistakes().mayTell(ClientErrorLogLimiter.Kind.TLS_FAILED)) {
        LOG.warn("TLS to the node at {}:{} failed: {}", call.host, call.port, why);
      }
    }

    /**
     * A call to a free port of this machine may be given that very port, and TCP then connects it
     * to itself: nobody else is there.
     */
    private static boolean isItsOwnPeer(Channel channel) {
      return channel.localAddress().equals(channel.remoteAddress());
    }

    @Override
    public String name() {
      return NAME;
    }

    @Override
    public String securityProtocol() {
      return call.tls == null ? "PLAINTEXT" : "SSL";
    }

    @Override
    public boolean isOutbound() {
      return true;
    }

    @Override
    public ShardNetwork network() {
      return network;
    }

    @Override
    public boolean admit(NettyConnection connection) {
      connections.add(connection);
      return true;
    }

    @Override
    public Connection.Listener accepted(NettyConnection connection) {
      reported = true;
      return call.connected(connection);
    }

    @Override
    public void closed(NettyConnection connection) {
      connections.remove(connection);
      if (!reported && !network.shard().hasCrashed()) {
        if (failure == null && !closed) {
          onTlsFailure(
              "it closed the connection during the handshake. If it runs, check that its listener uses TLS.");
        }
        // Never a refusal: a process has accepted the connection, and may still be serving.
        call.attempt.onUnreachable("TLS failed: " + failure);
      }
    }
  }
}
