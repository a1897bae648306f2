import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends one record of 100 bytes per request to partition 0, on a fixed schedule. Latency counts
 * from when a record was due, so a stall counts for every record that it delays.
 */
final class PacedWriter {
  private static final int MAX_RECORDS = 1 << 20;

  /** Shared by successive writers, so that none causes a garbage collection. */
  private static final long[] LATENCIES_NS = new long[MAX_RECORDS];

  private final Wire wire;
  private final ByteBuffer frame;
  private final long intervalNs;
  private final long startNs;
  private final FutureTask<Void> sender = new FutureTask<>(this::sendAll);
  private final FutureTask<Integer> receiver = new FutureTask<>(this::receiveAll);
  private volatile boolean stopping;

  /** Set before the last record is sent. */
  private volatile int total = Integer.MAX_VALUE;

  PacedWriter(String leader, String topic, int recordsPerSecond) throws IOException {
    wire = new Wire(leader);
    frame = Batch.of(1, 100, "none").frame(topic, 0);
    wire.send(frame); // the connection's first request is not measured
    Batch.requireAcknowledged(wire.receive());
    intervalNs = 1_000_000_000L / recordsPerSecond;
    startNs = System.nanoTime() + 20_000_000;
    new Thread(receiver).start();
    new Thread(sender).start();
  }

  private Void sendAll() throws IOException {
    for (int i = 0; i < total; i++) {
      long dueNs = startNs + i * intervalNs;
      for (long nowNs = System.nanoTime(); nowNs < dueNs; nowNs = System.nanoTime()) {
        LockSupport.parkNanos(dueNs - nowNs);
      }
      if (stopping || i == MAX_RECORDS - 1) {
        total = i + 1;
      }
      wire.send(frame);
    }
    return null;
  }

  private int receiveAll() throws IOException {
    int count = 0;
    for (; count < total; count++) {
      Batch.requireAcknowledged(wire.receive());
      LATENCIES_NS[count] = System.nanoTime() - startNs - count * intervalNs;
    }
    return count;
  }

  /** Waits for the last acknowledgement, and returns the percentiles as JSON. */
  String stop() throws IOException, InterruptedException, ExecutionException {
    stopping = true;
    int count;
    try (wire) {
      count = receiver.get();
      sender.get();
    }
    int worst = 0;
    for (int i = 0; i < count; i++) {
      worst = LATENCIES_NS[i] > LATENCIES_NS[worst] ? i : worst;
    }
    long worstAgoMs = (System.nanoTime() - startNs - worst * intervalNs) / 1_000_000;
    Arrays.sort(LATENCIES_NS, 0, count);
    return String.format(
        Locale.ROOT,
        "{\"records\":%d,\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"p999_ms\":%.3f,\"max_ms\":%.3f,\"max_at_epoch_ms\":%d}",
        count,
        percentileMs(0.5, count),
        percentileMs(0.99, count),
        percentileMs(0.999, count),
        percentileMs(1, count),
        System.currentTimeMillis() - worstAgoMs);
  }

  private static double percentileMs(double share, int count) {
    return LATENCIES_NS[(int) Math.ceil(share * count) - 1] / 1e6;
  }
}
