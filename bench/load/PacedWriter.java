import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes records of 100 bytes to partition 0 on a fixed schedule. Latency counts from when a record
 * was due, so a stall counts for every record that it delays. As in Kafka's producer, records that
 * fall due while five requests are in flight go out together; otherwise a broker that takes one
 * request at a time would be charged for a backlog that no real client builds.
 */
final class PacedWriter {
  private static final int MAX_RECORDS = 1 << 20;
  private static final int MAX_IN_FLIGHT = 5;
  private static final int MAX_BATCH_LOG2 = 10;

  /** Shared by successive writers, so that none causes a garbage collection. */
  private static final long[] LATENCIES_NS = new long[MAX_RECORDS];

  private final Wire wire;

  /** Frame i has 2^i records. */
  private final ByteBuffer[] frames = new ByteBuffer[MAX_BATCH_LOG2 + 1];

  private final Semaphore window = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicIntegerArray recordsInFlight = new AtomicIntegerArray(MAX_IN_FLIGHT);
  private final long intervalNs;
  private final long startNs;
  private final FutureTask<Void> sender = new FutureTask<>(this::sendAll);
  private final FutureTask<Integer> receiver = new FutureTask<>(this::receiveAll);
  private volatile boolean stopping;

  /** Set before the last record is sent. */
  private volatile int total = Integer.MAX_VALUE;

  PacedWriter(String leader, String topic, int recordsPerSecond) throws IOException {
    wire = new Wire(leader);
    Arrays.setAll(frames, log2 -> Batch.of(1 << log2, 100, "none").frame(topic, 0));
    wire.send(frames[0]); // the connection's first request is not measured
    Batch.requireAcknowledged(wire.receive());
    intervalNs = 1_000_000_000L / recordsPerSecond;
    startNs = System.nanoTime() + 20_000_000;
    new Thread(receiver).start();
    new Thread(sender).start();
  }

  private Void sendAll() throws IOException, InterruptedException {
    for (int sent = 0, request = 0; sent < total; request++) {
      long dueNs = startNs + sent * intervalNs;
      for (long nowNs = System.nanoTime(); nowNs < dueNs; nowNs = System.nanoTime()) {
        LockSupport.parkNanos(dueNs - nowNs);
      }
      window.acquire();
      long due = 1 + (System.nanoTime() - dueNs) / intervalNs;
      int log2 = Math.min(MAX_BATCH_LOG2, 63 - Long.numberOfLeadingZeros(due));
      sent += 1 << log2;
      if ((stopping && due == 1 << log2) || sent >= MAX_RECORDS - (1 << MAX_BATCH_LOG2)) {
        total = sent;
      }
      recordsInFlight.set(request % MAX_IN_FLIGHT, 1 << log2);
      wire.send(frames[log2]);
    }
    return null;
  }

  private int receiveAll() throws IOException {
    int count = 0;
    for (int request = 0; count < total; request++) {
      Batch.requireAcknowledged(wire.receive());
      long elapsedNs = System.nanoTime() - startNs;
      for (int left = recordsInFlight.get(request % MAX_IN_FLIGHT); left > 0; left--, count++) {
        LATENCIES_NS[count] = elapsedNs - count * intervalNs;
      }
      window.release();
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
