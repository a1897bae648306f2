package dev.tidemark.server.net;

import static dev.tidemark.server.tls.TestCertificates.configs;
import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.server.tls.NodeTls;
import dev.tidemark.server.tls.TestCertificates;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer with acks=0 may disconnect while a quota pauses its connection. */
class PausedPeerTest extends ListenerFixture {
  private static final int FRAMES = 40;

  PausedPeerTest() {
    super(NettyIo.choose());
  }

  @ParameterizedTest
  @CsvSource({"PLAINTEXT, 10", "PLAINTEXT, 1000", "SSL, 10", "SSL, 1000"})
  void allFramesAreDeliveredBeforeTheClose(String protocol, int frameBytes) throws Exception {
    Map<String, String> configs = configs(node(), node());
    SocketFactory sockets =
        protocol.equals("SSL")
            ? TestCertificates.context(configs).getSocketFactory()
            : SocketFactory.getDefault();
    configs.put("listeners", protocol + "://:0");
    NodeTls tls = new NodeTls(BrokerConfig.parse(configs));
    Throttling throttling = new Throttling();
    listen(
        new ShardNetwork(shard(), NetworkConfig.defaults()),
        protocol,
        tls.of(protocol),
        any -> throttling);
    ByteBuffer stream = ByteBuffer.allocate(FRAMES * (4 + frameBytes));
    for (int i = 0; i < FRAMES; i++) {
      stream.putInt(frameBytes).putInt(i).put(new byte[frameBytes - 4]);
    }

    try (Socket socket = sockets.createSocket("127.0.0.1", port())) {
      socket.getOutputStream().write(stream.array());
      socket.shutdownOutput();

      assertThat(throttling.atEnd.get()).isEqualTo(IntStream.range(0, FRAMES).boxed().toList());
    } finally {
      tls.close();
    }
  }

  /** Pauses after each frame. */
  private final class Throttling extends Quiet {
    final List<Integer> numbers = new ArrayList<>();
    final CompletableFuture<List<Integer>> atEnd = new CompletableFuture<>();

    @Override
    public void onFrame(Connection connection, InboundFrame frame) {
      numbers.add(frame.buffer().getInt());
      frame.release();
      connection.pauseReading(true);
      shard().timers().schedule(1, () -> connection.pauseReading(false));
    }

    @Override
    public void onClosed(Connection connection) {
      atEnd.complete(numbers);
    }
  }
}
