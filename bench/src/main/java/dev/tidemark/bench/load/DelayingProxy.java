package dev.tidemark.bench.load;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards TCP connections on the loopback address, and delays each direction by half a round trip.
 * It acknowledges bytes itself, so the peers' socket buffers do not limit the rate as they would on
 * a real link.
 */
public final class DelayingProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 256 << 10;
  private static final int MAX_CHUNKS = 256;

  /** An empty one ends the stream. */
  private record Chunk(ByteBuffer bytes, long dueNs) {}

  private final List<ServerSocketChannel> listeners = new ArrayList<>();
  private final Deque<ByteBuffer> freeBuffers = new ConcurrentLinkedDeque<>();
  private final LongAdder returnedBytes = new LongAdder();
  private volatile long oneWayNs;

  public void setRoundTripMs(int ms) {
    oneWayNs = ms * 500_000L;
  }

  /** The bytes that the targets have sent so far. */
  public long returnedBytes() {
    return returnedBytes.sum();
  }

  public void listen(int port, int targetPort) throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open().bind(loopback(port));
    listeners.add(listener);
    Tasks.inBackground(() -> {
      while (true) {
        SocketChannel client = listener.accept();
        Tasks.inBackground(() -> forward(client, targetPort));
      }
    });
  }

  private static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private long forward(SocketChannel client, int targetPort) throws Exception {
    try (client;
        SocketChannel target = SocketChannel.open(loopback(targetPort))) {
      Future<Long> back = Tasks.start(() -> copy(target, client, returnedBytes::add));
      return copy(client, target, count -> {}) + back.get();
    }
  }

  private long copy(SocketChannel from, SocketChannel to, LongConsumer onWritten)
      throws IOException, InterruptedException {
    to.setOption(StandardSocketOptions.TCP_NODELAY, true);
    BlockingQueue<Chunk> chunks = new ArrayBlockingQueue<>(MAX_CHUNKS);
    Tasks.inBackground(() -> read(from, chunks));
    long bytes = 0;
    for (Chunk chunk = chunks.take(); chunk.bytes.hasRemaining(); chunk = chunks.take()) {
      Tasks.parkUntil(chunk.dueNs);
      onWritten.accept(chunk.bytes.remaining());
      while (chunk.bytes.hasRemaining()) {
        bytes += to.write(chunk.bytes);
      }
      freeBuffers.push(chunk.bytes.clear());
    }
    to.shutdownOutput();
    return bytes;
  }

  private @Nullable Void read(SocketChannel from, BlockingQueue<Chunk> chunks)
      throws IOException, InterruptedException {
    try {
      while (true) {
        ByteBuffer buffer =
            Objects.requireNonNullElseGet(
                freeBuffers.poll(), () -> ByteBuffer.allocateDirect(CHUNK_BYTES));
        if (from.read(buffer) < 0) {
          return null;
        }
        chunks.put(new Chunk(buffer.flip(), System.nanoTime() + oneWayNs));
      }
    } finally {
      chunks.put(new Chunk(ByteBuffer.allocate(0), 0));
    }
  }

  @Override
  public void close() throws IOException {
    for (ServerSocketChannel listener : listeners) {
      listener.close();
    }
  }
}
