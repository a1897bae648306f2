package dev.tidemark.server.net;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.tls.ListenerTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens this node's connections to other nodes, on one shard. Responses on these connections do not
 * use the memory for client requests, because client requests may be waiting for those responses.
 *
 * <p>A TLS handshake continues after the attempt that started it has timed out, and the next
 * attempt to the same address reuses it. On an overloaded machine a handshake takes longer than a
 * Vote request's timeout, so nodes that restarted the handshake each time would never connect.
 */
public final class NettyDialer implements Dialer {

  /** The listener name of outbound connections. */
  static final String NAME = "OUTBOUND";

  public static final Resolver JVM_RESOLVER = host -> List.of(InetAddress.getAllByName(host));

  /** While a connect is pending, the host name is resolved again at this interval. */
  private static final long LOOK_UP_INTERVAL_MS = 500;

  /**
   * How long an unused connection is kept for the next attempt once its TLS handshake is complete.
   * Shorter than the authentication timeout.
   */
  private static final long SPARE_MS = 3_000;

  private final ShardNetwork network;
  private final UnreachablePeers unreachablePeers;
  private final Resolver resolver;
  private final Set<NettyConnection> connections = new LinkedHashSet<>();
  private final Set<ConnectHandler> handshakes = new LinkedHashSet<>();
  private final Map<String, InetAddress> lastConnected = new HashMap<>();
  private long connectionCounter;
  private boolean closed;

  /** Resolves a host name. It may block, and is never called on the shard. */
  interface Resolver {
    List<InetAddress> addressesOf(String host) throws UnknownHostException;
  }

  /**
   * @param network used only by these connections; its memory limits apply to their responses
   */
  public NettyDialer(ShardNetwork network) {
    this(network, new UnreachablePeers(SystemClock.INSTANCE), JVM_RESOLVER);
  }

  public NettyDialer(ShardNetwork network, UnreachablePeers unreachablePeers, Resolver resolver) {
    this.network = network;
    this.unreachablePeers = unreachablePeers;
    this.resolver = resolver;
  }

  @Override
  public void connect(String host, int port, long timeoutMs, Attempt attempt) {
    resolve(host, port, null, timeoutMs, attempt);
  }

  /**
   * Returns a dialer that connects with the given TLS configs, or without TLS if null. Its timeout
   * includes the handshake.
   */
  public Dialer with(@Nullable ListenerTls tls) {
    return (host, port, timeoutMs, attempt) -> resolve(host, port, tls, timeoutMs, attempt);
  }

  private void resolve(
      String host, int port, @Nullable ListenerTls tls, long timeoutMs, Attempt attempt) {
    lookUp(
        host,
        Reply.of(
            addresses -> connect(host, addresses, port, tls, timeoutMs, attempt),
            failure -> {
              onFailed(host, port, UnreachablePeers.UNKNOWN_NAME);
              attempt.onUnreachable(failure.toString());
            }));
  }

  private void lookUp(String host, Reply<List<InetAddress>> reply) {
    // One queue per host, so that a slow lookup delays no other.
    network.shard().background().run("resolve " + host, () -> resolver.addressesOf(host), reply);
  }

  private void onFailed(String host, int port, String reason) {
    if (!closed) {
      unreachablePeers.onFailed(host, port, reason);
    }
  }

  /** Connects to a resolved host, starting with the address that worked last. */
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
    ConnectAttempt call =
        new ConnectAttempt(host, ordered, port, tls, nowMs() + timeoutMs, attempt);
    handshakes.stream()
        .filter(handshake -> handshake.isSpareFor(call))
        .findFirst()
        .ifPresentOrElse(handshake -> handshake.serve(call), call::tryNext);
  }

  /**
   * Reports a callback's exception to the shard. Netty would only log it, and the caller might wait
   * forever.
   */
  private void runCallback(Runnable outcome) {
    try {
      outcome.run();
    } catch (RuntimeException | StackOverflowError e) {
      network.shard().onFailure(e);
    }
  }

  private long nowMs() {
    return network.shard().clock().monotonicMs();
  }

  /**
   * One connection attempt, which tries each address of the host in turn. The addresses share the
   * timeout.
   */
  private final class ConnectAttempt {
    private final String host;
    private final ArrayDeque<InetAddress> addresses;
    private final int port;
    private final @Nullable ListenerTls tls;
    private final long deadlineMs;
    private final Attempt attempt;
    private @Nullable String unreachableReason;
    private Timers.@Nullable Timer lookUpTimer;

    ConnectAttempt(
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

    @SuppressWarnings("FutureReturnValueIgnored") // a listener handles the result
    void tryNext() {
      if (closed) {
        runCallback(() -> attempt.onUnreachable("this node is shutting down"));
        return;
      }
      NettyShard shard = network.shard();
      long startMs = nowMs();
      long timeoutMs = Math.max(1, (deadlineMs - startMs) / addresses.size());
      InetAddress address = addresses.remove();
      ChannelFuture connecting =
          new Bootstrap()
              .group(shard.loop())
              .disableResolver() // already resolved; a resolver starts a thread at shutdown
              .channelFactory(() -> shard.io().newChannel())
              .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeoutMs))
              .option(ChannelOption.TCP_NODELAY, true)
              .option(ChannelOption.ALLOCATOR, network.memory().allocator())
              .option(ChannelOption.MESSAGE_SIZE_ESTIMATOR, WholeSizeEstimator.INSTANCE)
              .handler(
                  new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                      channel
                          .pipeline()
                          .addLast(new ConnectHandler(channel, ConnectAttempt.this, address));
                    }
                  })
              .connect(new InetSocketAddress(address, port));
      watchDns(connecting, address);
      connecting.addListener(result -> {
        if (lookUpTimer != null) {
          lookUpTimer.cancel();
        }
        Throwable cause = result.cause();
        if (cause != null) {
          failed(cause, nowMs() - startMs);
        }
      });
    }

    /**
     * Resolves the host again while the connect is pending, and switches to the new addresses if
     * they change. A moved node's old address often drops packets, and the connect timeout can be
     * 30 s.
     */
    private void watchDns(ChannelFuture connecting, InetAddress address) {
      Consumer<List<InetAddress>> onLookedUp =
          current -> {
            if (connecting.isDone()) {
              return;
            }
            if (current.contains(address)) {
              watchDns(connecting, address);
            } else {
              addresses.clear();
              addresses.addAll(current);
              // Fails this connect, so the next address is tried.
              var _ = connecting.channel().close();
            }
          };
      Reply<List<InetAddress>> reply =
          Reply.of(onLookedUp, failure -> onLookedUp.accept(List.of(address)));
      lookUpTimer =
          network.shard().timers().schedule(LOOK_UP_INTERVAL_MS, () -> lookUp(host, reply));
    }

    /** Distinguishes a refused connection from an unreachable host. */
    private void failed(Throwable cause, long elapsedMs) {
      if (network.shard().io().isRefusal(cause, elapsedMs)) {
        refused();
      } else {
        unreachableReason =
            cause instanceof ConnectTimeoutException || cause instanceof ClosedChannelException
                ? UnreachablePeers.TIMED_OUT
                : String.valueOf(cause.getMessage());
        tryNextOrFail();
      }
    }

    void refused() {
      tryNextOrFail();
    }

    private void tryNextOrFail() {
      if (!addresses.isEmpty()) {
        tryNext();
      } else if (unreachableReason != null) {
        String reason = unreachableReason;
        onFailed(host, port, reason);
        runCallback(() -> attempt.onUnreachable(reason));
      } else {
        onFailed(host, port, UnreachablePeers.REFUSED);
        runCallback(attempt::onRefused);
      }
    }

    Connection.Listener connected(NettyConnection connection) {
      lastConnected.put(host, connection.remoteAddress());
      unreachablePeers.onReached(host, port);
      return attempt.onConnected(connection);
    }
  }

  /** Closes all connections and fails new attempts. Callable on any thread. */
  public void close() {
    network
        .shard()
        .executeCleanup(() -> {
          closed = true;
          new ArrayList<>(connections).forEach(NettyConnection::close);
        });
  }

  /**
   * Sits in the pipeline until the channel is connected, then replaces itself with the connection.
   */
  private final class ConnectHandler extends ChannelInboundHandlerAdapter
      implements ConnectionOwner {
    private final SocketChannel channel;
    private final InetAddress address;
    private ConnectAttempt call;

    /** Whether the outcome of {@link #call} has been reported. */
    private boolean reported;

    private @Nullable NettyConnection secured;
    private Timers.@Nullable Timer timer;
    private @Nullable String failure;

    ConnectHandler(SocketChannel channel, ConnectAttempt call, InetAddress address) {
      this.channel = channel;
      this.call = call;
      this.address = address;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      if (isSelfConnected(channel)) {
        var _ = channel.close();
        call.refused();
        return;
      }
      NettyConnection connection = new NettyConnection(channel, this, connectionCounter++);
      channel.pipeline().replace(this, "connection", connection);
      connection.channelActive(channel.pipeline().context(connection));
      if (call.tls != null) {
        handshakes.add(this);
        awaitHandshake();
        call.tls.connect(
            channel,
            call.host,
            call.port,
            Math.max(ListenerTls.HANDSHAKE_TIMEOUT_MS, call.deadlineMs - nowMs()),
            () -> onSecured(connection),
            reason -> failure = reason);
      }
    }

    boolean isSpareFor(ConnectAttempt other) {
      return (reported || !call.attempt.isWanted())
          && channel.isActive()
          && Objects.equals(call.tls, other.tls)
          && call.host.equals(other.host)
          && call.port == other.port
          && other.addresses.contains(address);
    }

    void serve(ConnectAttempt next) {
      report("the attempt was abandoned");
      call = next;
      reported = false;
      if (secured == null) {
        awaitHandshake();
      } else {
        onSecured(secured);
      }
    }

    private void awaitHandshake() {
      setTimer(
          Math.max(1, call.deadlineMs - nowMs()),
          () -> {
            String reason = "the TLS handshake is not complete yet; a machine may be overloaded";
            onFailed(call.host, call.port, reason);
            report(reason);
          });
    }

    private void onSecured(NettyConnection connection) {
      secured = connection;
      if (reported || !call.attempt.isWanted()) {
        unreachablePeers.onReached(call.host, call.port);
        setTimer(SPARE_MS, connection::close);
      } else {
        endHandshake();
        connection.onSecured(Optional.empty());
      }
    }

    private void setTimer(long delayMs, Runnable action) {
      if (timer != null) {
        timer.cancel();
      }
      timer = network.shard().timers().schedule(delayMs, action);
    }

    private void endHandshake() {
      handshakes.remove(this);
      if (timer != null) {
        timer.cancel();
      }
    }

    /**
     * Reports the peer as unreachable. This is never reported as a refused connection, because a
     * process accepted the connection and may still be serving.
     */
    private void report(String reason) {
      if (!reported) {
        reported = true;
        Attempt attempt = call.attempt;
        runCallback(() -> attempt.onUnreachable(reason));
      }
    }

    /**
     * Detects a TCP self-connect: a connect to a free local port may get that same port as its
     * source.
     */
    private static boolean isSelfConnected(Channel channel) {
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
      endHandshake();
      if (call.tls != null && !network.shard().hasCrashed()) {
        String reason =
            "TLS failed: "
                + Objects.requireNonNullElse(
                    failure,
                    "the peer closed the connection during the handshake. If it is running, check that its listener uses TLS");
        // In TLS 1.3 a peer rejects this node's certificate only after the handshake.
        if (failure != null || secured == null) {
          onFailed(call.host, call.port, reason.replaceFirst("\\.$", ""));
        }
        report(reason);
      }
    }
  }
}
