package dev.tidemark.server.net;

import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.Errors;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.channels.spi.SelectorProvider;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Netty transport. */
public enum NettyIo {
  /** Linux's epoll, through Netty's native library. */
  EPOLL {
    @Override
    IoHandlerFactory handlers() {
      return EpollIoHandler.newFactory();
    }

    @Override
    public ServerSocketChannel newServerChannel(InetSocketAddress address) {
      return isIpv4Only(address)
          ? new EpollServerSocketChannel(SocketProtocolFamily.INET)
          : new EpollServerSocketChannel();
    }

    @Override
    SocketChannel newChannel() {
      return new EpollSocketChannel();
    }
  },

  /** The JDK's selectors; works everywhere. */
  NIO {
    @Override
    IoHandlerFactory handlers() {
      return NioIoHandler.newFactory();
    }

    @Override
    public ServerSocketChannel newServerChannel(InetSocketAddress address) {
      return isIpv4Only(address)
          ? new NioServerSocketChannel(SelectorProvider.provider(), SocketProtocolFamily.INET)
          : new NioServerSocketChannel();
    }

    @Override
    SocketChannel newChannel() {
      return new NioSocketChannel();
    }
  };

  /** The system property that forces a transport: {@code epoll} or {@code nio}. */
  public static final String PROPERTY = "tidemark.transport";

  /** The initial retransmission timeout of TCP (RFC 6298). */
  private static final long MIN_KERNEL_CONNECT_TIMEOUT_MS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(NettyIo.class);

  abstract IoHandlerFactory handlers();

  /** Returns an unbound channel of the address family that suits {@code address}. */
  public abstract ServerSocketChannel newServerChannel(InetSocketAddress address);

  abstract SocketChannel newChannel();

  /**
   * By default, an IPv4 address gets an IPv6 socket at ::ffff:a.b.c.d, which WSL is reported not to
   * forward to Windows. The wildcard 0.0.0.0 keeps that default, and so accepts IPv6 clients too.
   */
  private static boolean isIpv4Only(InetSocketAddress address) {
    return address.getAddress() instanceof Inet4Address ipv4 && !ipv4.isAnyLocalAddress();
  }

  /**
   * Whether a connect failed with ECONNREFUSED. Netty and the JDK report that only in the message,
   * so this relies as little as it can on the system's language.
   */
  boolean isRefusal(Throwable failure, long elapsedMs) {
    if (!(failure instanceof ConnectException) || failure instanceof ConnectTimeoutException) {
      return false;
    }
    String message = String.valueOf(failure.getMessage());
    return switch (this) {
      case EPOLL -> message.contains("error(" + Errors.ERROR_ECONNREFUSED_NEGATIVE + ")");
      // The JDK hides the error number and throws the same exception for ETIMEDOUT, but a timeout
      // cannot occur this quickly.
      case NIO -> elapsedMs < MIN_KERNEL_CONNECT_TIMEOUT_MS || message.contains("refused");
    };
  }

  /**
   * Returns the transport that {@code tidemark.transport} names, else epoll if available, else NIO.
   *
   * @throws IllegalArgumentException if the property names an unknown or unavailable transport
   */
  public static NettyIo choose() {
    String requested = System.getProperty(PROPERTY, "").trim().toLowerCase(Locale.ROOT);
    return switch (requested) {
      case "nio" -> NIO;
      case "epoll" -> {
        if (!Epoll.isAvailable()) {
          throw new IllegalArgumentException(
              PROPERTY
                  + "=epoll is not available: "
                  + Epoll.unavailabilityCause()
                  + "; remove the property to use NIO");
        }
        yield EPOLL;
      }
      case "" -> {
        if (Epoll.isAvailable()) {
          yield EPOLL;
        }
        LOG.info("The native transport is not available here; using NIO.");
        yield NIO;
      }
      default ->
          throw new IllegalArgumentException(
              PROPERTY + "=" + requested + " is unknown; use epoll or nio, or remove the property");
    };
  }
}
