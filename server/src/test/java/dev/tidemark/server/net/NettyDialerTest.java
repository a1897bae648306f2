package dev.tidemark.server.net;

import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.tls.NodeTls;
import dev.tidemark.server.tls.TestCertificates;
import dev.tidemark.testing.Await;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections to other nodes. Every test runs on each available transport. */
@Tag("slow")
@Tag("limits")
class NettyDialerTest {
  @Test
  void aRefusalIsRecognizedInAnyLanguage() {
    ListenerFixture.needEpoll(); // also loads the error numbers
    assertThat(
            NettyIo.EPOLL.isRefusal(
                new ConnectException("finishConnect(..) failed with error(-111): abgelehnt"), 1))
        .isTrue();
    assertThat(
            NettyIo.EPOLL.isRefusal(
                new ConnectException("finishConnect(..) failed with error(-110): abgelaufen"), 1))
        .isFalse();
    assertThat(NettyIo.NIO.isRefusal(new ConnectException("abgelehnt"), 1)).isTrue();
    assertThat(NettyIo.NIO.isRefusal(new ConnectException("abgelaufen"), 3_000)).isFalse();
  }

  /** Windows retries a refused connection, and so reports it only after seconds. */
  @Test
  void aLateRefusalIsRecognizedByTheJdksText() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    int port;
    try (ServerSocket closed = new ServerSocket(0, 1, loopback)) {
      port = closed.getLocalPort();
    }
    Throwable refusal = catchThrowable(() -> new Socket(loopback, port).close());

    assertThat(NettyIo.NIO.isRefusal(refusal, 3_000)).isTrue();
  }

  @Nested
  class OnEpoll extends Cases {
    OnEpoll() {
      super(NettyIo.EPOLL);
    }
  }

  @Nested
  class OnNio extends Cases {
    OnNio() {
      super(NettyIo.NIO);
    }
  }

  abstract static class Cases extends ListenerFixture {
    private static final String HOST = "127.0.0.1";

    private final LinkedBlockingQueue<String> heard = new LinkedBlockingQueue<>();
    private volatile Connection connection;
    private ShardNetwork own;
    private NettyDialer dialer;

    Cases(NettyIo io) {
      super(io);
    }

    /** Records its callbacks. */
    private final class Caller implements Dialer.Attempt, Connection.Listener {
      @Override
      public Connection.Listener onConnected(Connection opened) {
        connection = opened;
        heard.add("connected");
        return this;
      }

      @Override
      public void onRefused() {
        heard.add("refused");
      }

      @Override
      public void onUnreachable(String why) {
        heard.add("unreachable");
      }

      @Override
      public void onFrame(Connection from, InboundFrame frame) {
        heard.add("frame of " + frame.buffer().remaining());
        frame.release();
      }

      @Override
      public void onDrained(Connection from) {}

      @Override
      public void onClosed(Connection from) {
        heard.add("closed");
      }
    }

    private void dial(String host, int port) {
      if (dialer == null) {
        own = new ShardNetwork(shard(), NetworkConfig.defaults());
        dialer = new NettyDialer(own);
      }
      shard().execute(() -> dialer.connect(host, port, 5_000, new Caller()));
    }

    @AfterEach
    void closeDialer() {
      if (dialer != null) {
        dialer.close();
        own.close();
      }
    }

    private String next() throws InterruptedException {
      return heard.poll(20, TimeUnit.SECONDS);
    }

    private void send(int bytes) {
      ByteBuffer frame = ByteBuffer.allocate(4 + bytes).putInt(bytes).rewind();
      shard()
          .execute(
              () -> connection.send(OutboundFrame.of(List.of(new OutboundFrame.Bytes(frame)))));
    }

    @Test
    void anExceptionFromACallbackIsAFailureOfTheShard() throws Exception {
      Dialer.Attempt throwing =
          new Dialer.Attempt() {
            @Override
            public Connection.Listener onConnected(Connection opened) {
              throw new IllegalStateException("connected");
            }

            @Override
            public void onRefused() {
              throw new IllegalStateException("refused");
            }

            @Override
            public void onUnreachable(String why) {
              throw new IllegalStateException(why);
            }
          };
      own = new ShardNetwork(shard(), NetworkConfig.defaults());
      dialer = new NettyDialer(own);
      int port;
      try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        port = peer.getLocalPort();
        shard().execute(() -> dialer.connect(HOST, port, 5_000, throwing));
        assertThat(events.poll(5, TimeUnit.SECONDS)).startsWith("failed").endsWith("connected");
      }
      shard().execute(() -> dialer.connect(HOST, port, 5_000, throwing));
      assertThat(events.poll(5, TimeUnit.SECONDS)).startsWith("failed").endsWith("refused");
    }

    @Test
    void framesGoBothWays() throws Exception {
      listen(NetworkConfig.defaults(), new Echo());
      dial(HOST, port());
      assertThat(next()).isEqualTo("connected");
      for (int bytes : new int[] {1, 10, 20_000, 3 << 20}) {
        send(bytes);
        assertThat(next()).isEqualTo("frame of " + bytes);
      }
      shard().execute(connection::close);
      assertThat(next()).isEqualTo("closed");
      assertThat(events).isEmpty();
    }

    @Test
    void aSlowResponseIsNotCutOffWhileAnotherWaitsForMemory() throws Exception {
      int bytes = 2 << 20;
      own =
          new ShardNetwork(
              shard(), new NetworkConfig(-1, -1, 50, bytes, bytes, -1, 10, 10, Map.of()));
      dialer = new NettyDialer(own);
      try (ServerSocket leader = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
        dial(HOST, leader.getLocalPort());
        dial(HOST, leader.getLocalPort());
        try (Socket slow = leader.accept();
            Socket waiting = leader.accept()) {
          assertThat(List.of(next(), next())).containsOnly("connected");
          new DataOutputStream(slow.getOutputStream()).writeInt(bytes);
          Await.until("the first response", () -> onShard(own.memory()::usedBytes) == bytes);
          new DataOutputStream(waiting.getOutputStream()).writeInt(bytes);
          shard()
              .execute(() ->
                  shard()
                      .timers()
                      .schedule(3 * HeldFrames.CHECK_INTERVAL_MS, () -> heard.add("still open")));
          assertThat(next()).isEqualTo("still open");

          for (Socket socket : List.of(slow, waiting)) {
            socket.getOutputStream().write(new byte[bytes]);
            assertThat(next()).isEqualTo("frame of " + bytes);
          }
        }
      }
    }

    @Test
    void aSilentAddressGetsAShareOfTheTimeoutAndIsNotTriedFirstAgain() throws Exception {
      listen(NetworkConfig.defaults(), new Echo());
      own = new ShardNetwork(shard(), NetworkConfig.defaults());
      InetAddress silent = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
      List<InetAddress> addresses = List.of(silent, InetAddress.getLoopbackAddress());
      dialer = new NettyDialer(own, new UnreachablePeers(SystemClock.INSTANCE), host -> addresses);
      // Linux drops SYNs once the backlog plus one connections wait to be accepted.
      try (ServerSocket full = new ServerSocket(port(), 1, silent);
          Socket first = new Socket();
          Socket second = new Socket()) {
        first.connect(full.getLocalSocketAddress());
        second.connect(full.getLocalSocketAddress());
        shard()
            .execute(() -> {
              shard()
                  .timers()
                  .schedule(
                      2_000,
                      () -> {
                        if (connection == null) {
                          heard.add("the request timed out");
                        }
                      });
              dialer.connect("host", addresses, port(), null, 2_000, new Caller());
            });
        assertThat(next()).isEqualTo("connected");
        assertThat(connection.remoteAddress()).isNotEqualTo(silent);

        shard()
            .execute(() -> dialer.connect("host", addresses, port(), null, 600_000, new Caller()));
        assertThat(next()).isEqualTo("connected");
      }
    }

    @Test
    void aConnectionThatHangsFollowsItsNameToANewAddress() throws Exception {
      listen(NetworkConfig.defaults(), new Echo());
      InetAddress silent = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
      AtomicInteger lookUps = new AtomicInteger();
      own = new ShardNetwork(shard(), NetworkConfig.defaults());
      dialer =
          new NettyDialer(
              own,
              new UnreachablePeers(SystemClock.INSTANCE),
              host ->
                  List.of(
                      lookUps.incrementAndGet() < 3 ? silent : InetAddress.getLoopbackAddress()));
      try (ServerSocket full = new ServerSocket(port(), 1, silent);
          Socket first = new Socket();
          Socket second = new Socket()) {
        first.connect(full.getLocalSocketAddress());
        second.connect(full.getLocalSocketAddress());

        shard().execute(() -> dialer.connect("pod", port(), 600_000, new Caller()));

        assertThat(next()).isEqualTo("connected");
        assertThat(connection.remoteAddress()).isNotEqualTo(silent);
      }
    }

    @Test
    void aHandshakeOutlivesItsAttemptAndServesTheNext() throws Exception {
      Map<String, String> configs = TestCertificates.configs(node(), node());
      configs.put("listeners", "SSL://:0");
      NodeTls tls = new NodeTls(BrokerConfig.parse(configs));
      own = new ShardNetwork(shard(), NetworkConfig.defaults());
      dialer = new NettyDialer(own);
      Dialer secured = dialer.with(tls.of("SSL"));
      try (ServerSocket slow =
          TestCertificates.context(configs)
              .getServerSocketFactory()
              .createServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
        shard().execute(() -> secured.connect(HOST, slow.getLocalPort(), 500, new Caller()));
        try (SSLSocket accepted = (SSLSocket) slow.accept()) {
          assertThat(next()).isEqualTo("unreachable");
          accepted.startHandshake();

          shard().execute(() -> secured.connect(HOST, slow.getLocalPort(), 5_000, new Caller()));
          assertThat(next()).isEqualTo("connected");
          send(1);
          assertThat(accepted.getInputStream().readNBytes(5)).containsExactly(0, 0, 0, 1, 0);
        }
      } finally {
        tls.close();
      }
    }

    @Test
    void aNameIsResolved() throws Exception {
      listen(NetworkConfig.defaults(), new Echo());
      dial("localhost", port());
      assertThat(next()).isEqualTo("connected");
    }

    @Test
    void aClosedPortRefuses() throws Exception {
      int port;
      try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        port = socket.getLocalPort();
      }
      dial(HOST, port);
      assertThat(next()).isEqualTo("refused");
    }

    @Test
    void anUnknownNameIsUnreachableAndNotRefused() throws Exception {
      dial("[no address]", 9093); // the resolver rejects this without a DNS query
      assertThat(next()).isEqualTo("unreachable");
    }

    @Test
    void aCloseByThePeerIsReported() throws Exception {
      try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        dial(HOST, socket.getLocalPort());
        try (Socket accepted = socket.accept()) {
          assertThat(next()).isEqualTo("connected");
          assertThat(accepted.isConnected()).isTrue();
        }
        assertThat(next()).isEqualTo("closed");
      }
    }

    @Test
    void manyConcurrentConnectionsAllSucceed() throws Exception {
      listen(NetworkConfig.defaults(), new Echo());
      for (int i = 0; i < 50; i++) {
        dial(HOST, port());
      }
      List<String> all = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        all.add(next());
      }
      assertThat(all).containsOnly("connected");
    }

    @Test
    void aClosedDialerOpensNoConnection() throws IOException, InterruptedException {
      listen(NetworkConfig.defaults(), new Echo());
      dial(HOST, port());
      assertThat(next()).isEqualTo("connected");
      dialer.close();
      assertThat(next()).isEqualTo("closed");
      dial(HOST, port());
      assertThat(next()).isEqualTo("unreachable");
    }
  }
}
