package dev.tidemark.server.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Connection;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.server.fs.ChannelSlice;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.metrics.Scrape;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The stall metrics, fairness between events and sockets, and slices of other threads' logs. */
class ShardLoopTest {
  @Nested
  class Native extends Cases {
    Native() {
      super(NettyIo.choose());
    }
  }

  @Nested
  class Nio extends Cases {
    Nio() {
      super(NettyIo.NIO);
    }
  }

  abstract static class Cases extends ListenerFixture {
    private static final long LONG_NS = 2 * LoopStalls.STALL_NS;
    private int slices;

    Cases(NettyIo io) {
      super(io);
    }

    private static void spin(long durationNs) {
      long startNs = System.nanoTime();
      while (System.nanoTime() - startNs < durationNs) {
        Thread.onSpinWait();
      }
    }

    private double metric(String name) throws IOException {
      Scrape scrape = new Scrape();
      shard().visit(scrape);
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      scrape.writeTo(text);
      String prefix = "tidemark_shard_" + name + "{shard=\"shard-0\"} ";
      String line =
          text.toString(UTF_8)
              .lines()
              .filter(one -> one.startsWith(prefix))
              .findAny()
              .orElseThrow();
      return Double.parseDouble(line.substring(prefix.length()));
    }

    /** A turn is counted when it has ended. Bounded by the test's timeout. */
    private void awaitStalled(double seconds) throws IOException {
      while (metric("stalled_seconds_total") < seconds) {
        Thread.onSpinWait();
      }
    }

    private void onFrames(Consumer<Connection> action) throws Exception {
      listen(
          NetworkConfig.defaults(),
          new Quiet() {
            @Override
            public void onFrame(Connection connection, InboundFrame frame) {
              frame.release();
              action.accept(connection);
            }
          });
    }

    private static void sendEmptyFrame(Socket socket) {
      try {
        socket.getOutputStream().write(new byte[4]);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Test
    void slowEventsAndSlowRequestsAreStalls() throws Exception {
      shard().execute(() -> spin(LONG_NS));
      awaitStalled(LONG_NS / 1e9);
      onFrames(connection -> spin(LONG_NS));
      try (Socket socket = connect()) {
        double before = metric("stalled_seconds_total");
        sendEmptyFrame(socket);
        awaitStalled(before + 0.99 * LONG_NS / 1e9);
      }
      assertThat(metric("stalls_total")).isGreaterThanOrEqualTo(2);
      assertThat(metric("busy_seconds_total")).isGreaterThanOrEqualTo(2 * LONG_NS / 1e9);
    }

    @Test
    void aRequestIsServedBetweenTheSlicesOfALongJob() throws Exception {
      CompletableFuture<Integer> servedAfter = new CompletableFuture<>();
      onFrames(connection -> {
        events.add("frame");
        if (slices > 0) {
          servedAfter.complete(slices);
        }
      });
      try (Socket socket = connect()) {
        sendEmptyFrame(socket);
        assertThat(events.poll(10, TimeUnit.SECONDS)).isEqualTo("frame");
        shard()
            .execute(() -> {
              sendEmptyFrame(socket);
              slice(servedAfter);
            });
        // Netty's own loop runs at least 64 events before it polls.
        assertThat(servedAfter.get(10, TimeUnit.SECONDS)).isLessThan(60);
      }
    }

    private void slice(CompletableFuture<?> until) {
      spin(2_000_000);
      if (++slices < 100 && !until.isDone()) {
        shard().execute(() -> slice(until));
      }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 100 * KIB})
    void aSliceOfAnotherThreadIsSentUnlessItsBytesWereReplaced(int length) throws Exception {
      LogFile file = new FileDirectory(folder).open("a.log", OpenMode.READ_WRITE);
      file.write(ByteBuffer.allocate(2 * length), 0);
      ChannelSlice kept = (ChannelSlice) file.slice(0, length);
      ChannelSlice replaced = (ChannelSlice) file.slice(length, length);
      file.truncate(length);
      file.write(ByteBuffer.allocate(length), length);
      file.close();
      var toSend = List.of(kept, replaced).iterator();
      onFrames(connection ->
          connection.send(OutboundFrame.of(List.of(new OutboundFrame.Slice(toSend.next())))));
      try (Socket socket = connect()) {
        sendEmptyFrame(socket);
        assertThat(socket.getInputStream().readNBytes(length)).hasSize(length);
        sendEmptyFrame(socket);
        assertThat(socket.getInputStream().read()).isEqualTo(-1);
      }
      assertThatThrownBy(kept.file()::pin).isInstanceOf(ClosedChannelException.class);
    }
  }
}
