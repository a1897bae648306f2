package dev.tidemark.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.testing.ListeningSockets;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which kind of socket a listener's address gets, on each transport. */
class AddressFamilyTest {
  private @Nullable EventLoopGroup loop;

  @AfterEach
  void stop() throws InterruptedException {
    if (loop != null) {
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }
  }

  @ParameterizedTest
  @EnumSource
  @EnabledOnOs(value = OS.LINUX, disabledReason = ListeningSockets.NEEDS_LINUX)
  void anIpv4AddressGetsAnIpv4Socket(NettyIo io) throws Exception {
    int port = listen(io, "127.0.0.1");

    assertThat(ListeningSockets.ipv4Ports()).contains(port);
    connect("127.0.0.1", port);
  }

  @ParameterizedTest
  @CsvSource({"EPOLL, 0.0.0.0", "EPOLL, ::", "NIO, 0.0.0.0", "NIO, ::"})
  void aWildcardAddressAcceptsBothFamilies(NettyIo io, String wildcard) throws Exception {
    assumeIpv6();
    int port = listen(io, wildcard);

    connect("127.0.0.1", port);
    connect("::1", port);
  }

  @ParameterizedTest
  @EnumSource
  void anIpv6AddressIsBound(NettyIo io) throws Exception {
    assumeIpv6();
    connect("::1", listen(io, "::1"));
  }

  private static void assumeIpv6() throws IOException {
    assumeTrue(
        NetworkInterface.getByInetAddress(InetAddress.getAllByName("::1")[0]) != null,
        "this machine has no IPv6 loopback address");
  }

  private int listen(NettyIo io, String host) throws InterruptedException {
    assumeTrue(io == NettyIo.NIO || Epoll.isAvailable(), "needs Linux's native transport");
    InetSocketAddress address = new InetSocketAddress(host, 0);
    loop = new MultiThreadIoEventLoopGroup(1, io.handlers());
    var listener =
        new ServerBootstrap()
            .group(loop)
            .channelFactory(() -> io.newServerChannel(address))
            .childHandler(new ChannelInboundHandlerAdapter())
            .bind(address)
            .sync()
            .channel();
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private static void connect(String host, int port) throws IOException {
    new Socket(host, port).close();
  }
}
