package dev.tidemark.server.net;

import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Connection;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.server.tls.NodeTls;
import dev.tidemark.server.tls.TestCertificates;
import dev.tidemark.server.tls.TestEngines;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.LogLines;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Frames, memory limits and backpressure through TLS, against the JDK's sockets. */
@ParameterizedClass
@ValueSource(strings = {"boringssl", "jdk"})
class TlsFramingTest extends ListenerFixture {
  @Parameter String engine;
  private NodeTls tls;

  TlsFramingTest() {
    super(NettyIo.choose());
  }

  private void listenWithTls(long memoryBytes, Connection.Listener handler) throws Exception {
    Map<String, String> configs = configs(node());
    configs.put("listeners", "SSL://:0");
    configs.put("queued.max.request.bytes", "" + memoryBytes);
    BrokerConfig config = BrokerConfig.parse(configs);
    tls = new NodeTls(config);
    listen(
        new ShardNetwork(shard(), NetworkConfig.of(config)), "SSL", tls.of("SSL"), any -> handler);
  }

  @BeforeEach
  void useEngine() {
    TestEngines.use(engine);
  }

  @AfterEach
  void resetEngine() {
    TestEngines.reset();
  }

  @AfterEach
  void closeTls() throws InterruptedException {
    if (tls != null) {
      tls.close();
    }
  }

  private SSLSocket connectWithTls() throws IOException {
    SSLSocket socket =
        (SSLSocket)
            TestCertificates.context(configs(null, node()))
                .getSocketFactory()
                .createSocket("127.0.0.1", port());
    socket.setSoTimeout(20_000);
    return socket;
  }

  @Test
  void pipelinedFramesOfAnySizeArriveWholeWithLittleMemory() throws Exception {
    listenWithTls(256 * KIB, new Echo());
    List<CompletableFuture<Void>> peers = new ArrayList<>();
    for (int seed = 1; seed <= 3; seed++) {
      Random random = new Random(seed);
      peers.add(inThread(() -> echoRandomFrames(random)));
    }
    peers.forEach(CompletableFuture::join);

    Await.until("free memory", () -> onShard(() -> network().memory().usedBytes()) == 0);
  }

  private void echoRandomFrames(Random random) throws IOException {
    List<byte[]> frames = new ArrayList<>();
    ByteBuffer stream = ByteBuffer.allocate(16 << 20);
    for (int i = 0; i < 60; i++) {
      byte[] frame = new byte[i == 30 ? 1500 * KIB : random.nextInt(1 << random.nextInt(19))];
      random.nextBytes(frame);
      frames.add(frame);
      stream.putInt(frame.length).put(frame);
    }
    try (SSLSocket socket = connectWithTls()) {
      socket.startHandshake();
      CompletableFuture<Void> sent =
          inThread(() -> socket.getOutputStream().write(stream.array(), 0, stream.position()));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      for (byte[] frame : frames) {
        assertThat(ByteBuffer.wrap(readFrame(in))).isEqualTo(ByteBuffer.wrap(frame));
      }
      sent.join();
    }
  }

  private interface SocketWork {
    void run() throws IOException;
  }

  private static CompletableFuture<Void> inThread(SocketWork work) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            work.run();
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        },
        task -> new Thread(task).start());
  }

  @Test
  void aPeerThatDoesNotReadHoldsOneChunkOfALargeResponse() throws Exception {
    Served file = new Served(256 << 20, 256 << 20);
    listenWithTls(-1, file);
    try (SSLSocket socket = connectWithTls()) {
      socket.getOutputStream().write(new byte[4]);
      Await.until("a full socket", () -> onShard(() -> network().unsent().bytes()) > 0);

      assertThat(onShard(() -> network().unsent().bytes()))
          .isEqualTo(ChunkedFrameWriter.CHUNK_BYTES);
      assertThat(file.readBytes).hasValueLessThan(32 << 20);
    }

    Await.until("the release", () -> file.releases.get() == 1);
    Await.until("no unsent bytes", () -> onShard(() -> network().unsent().bytes()) == 0);
  }

  @Test
  void aFailedWriteClosesTheChannelAlsoIfItsExceptionIsIgnored() throws IOException {
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new ChannelDuplexHandler() {
              @Override
              public void write(ChannelHandlerContext context, Object chunk, ChannelPromise sent) {
                ReferenceCountUtil.release(chunk);
                sent.setFailure(new SSLException("the peer has sent close_notify"));
              }

              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {}
            });
    FrameWriter writer = new ChunkedFrameWriter(channel, cause -> {});
    writer.write(OutboundFrame.of(List.of(new OutboundFrame.Bytes(ByteBuffer.allocate(4)))));
    writer.flush();
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aLargeSliceArrivesInOrderBeforeTheConnectionCloses() throws Exception {
    Served file = new Served(5_000_001, 5_000_001);
    listenWithTls(-1, file);
    try (SSLSocket socket = connectWithTls()) {
      ByteBuffer expected = ByteBuffer.allocate(file.length);
      new Served(file.length, file.length).read(expected, 0);

      assertThat(ByteBuffer.wrap(echoOf(socket))).isEqualTo(expected.flip());
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
      assertThat(file.releases).hasValue(1);
    }
  }

  @Test
  void aFileThatWasTruncatedClosesTheConnection() throws Exception {
    Served file = new Served(500_000, 200_000);
    listenWithTls(-1, file);
    try (SSLSocket socket = connectWithTls()) {
      assertThatThrownBy(() -> echoOf(socket)).isInstanceOf(IOException.class);
      assertThat(file.releases).hasValue(1);
    }
  }

  @Test
  void renegotiationClosesTheConnection() throws Exception {
    listenWithTls(-1, new Echo());
    try (LogLines log = new LogLines();
        SSLSocket socket = connectWithTls()) {
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThat(echoOf(socket)).hasSize(10);

      assertThatThrownBy(
              () -> {
                socket.startHandshake();
                echoOf(socket);
              })
          .isInstanceOf(IOException.class);
      assertThat(log.with("attempted renegotiation")).hasSize(1);
    }
  }

  /** Responds with itself as a file slice, which may be partly missing, and then closes. */
  private static final class Served extends Quiet implements FileSlice {
    final int length;
    final int existing;
    final AtomicInteger readBytes = new AtomicInteger();
    final AtomicInteger releases = new AtomicInteger();

    Served(int length, int existing) {
      this.length = length;
      this.existing = existing;
    }

    @Override
    public void onFrame(Connection connection, InboundFrame frame) {
      frame.release();
      ByteBuffer size = ByteBuffer.allocate(4).putInt(0, length);
      connection.send(
          OutboundFrame.of(List.of(new OutboundFrame.Bytes(size), new OutboundFrame.Slice(this))));
      connection.closeAfterSending();
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public int read(ByteBuffer target, int offset) {
      int count = Math.min(target.remaining(), existing - offset);
      for (int i = 0; i < count; i++) {
        target.put((byte) ((offset + i) % 251));
      }
      readBytes.addAndGet(count);
      return count;
    }

    @Override
    public void release() {
      releases.incrementAndGet();
    }
  }
}
