package dev.tidemark.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/**
 * Writes records of 100 bytes to partition 0 on a fixed schedule. Latency is measured from when a
 * record was due, so a stall shows in every record that it delays. As in Kafka's producer, records
 * that become due while five requests are in flight are sent in one batch. Otherwise a broker that
 * handles one request at a time would be penalized for a backlog of requests that no real client
 * builds up.
 */
public final class PacedWriter {
  private static final int MAX_RECORDS = 1 << 20;
  private static final int MAX_IN_FLIGHT = 5;
  private static final int MAX_BATCH_LOG2 = 10;

  private final double[] latenciesMs = new double[MAX_RECORDS];

  /** Frame i has 2^i records. */
  private final ByteBuffer[] frames = new ByteBuffer[MAX_BATCH_LOG2 + 1];

  private final Semaphore window = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicIntegerArray recordsInFlight = new AtomicIntegerArray(MAX_IN_FLIGHT);
  private final Wire wire;
  private final long intervalNs;
  private volatile boolean stopping;

  /** The total number of records, which is set just before the last request is sent. */
  private volatile int total = Integer.MAX_VALUE;

  private PacedWriter(Wire wire, String topic, int recordsPerSecond) {
    this.wire = wire;
    this.intervalNs = 1_000_000_000L / recordsPerSecond;
    Arrays.setAll(frames, log2 -> Batch.of(1 << log2, 100, "none").frame(topic, 0));
  }

  /** Writes while {@code meanwhile} runs, and returns each record's latency in milliseconds. */
  public static double[] latenciesMs(Topic topic, int recordsPerSecond, Callable<?> meanwhile)
      throws Exception {
    try (Wire wire = new Wire(topic.leaders().get(0))) {
      return new PacedWriter(wire, topic.name(), recordsPerSecond).run(meanwhile);
    }
  }

  private double[] run(Callable<?> meanwhile) throws Exception {
    wire.exchange(
        new ApiVersionsRequestData(), 0); // keeps the connection's setup out of the result
    System.gc(); // now, rather than during the measurement
    long startNs = System.nanoTime() + 20_000_000;
    Future<Integer> receiver = Tasks.start(() -> receiveAll(startNs));
    Future<?> sender = Tasks.start(() -> sendAll(startNs));
    try {
      meanwhile.call();
      stopping = true;
      return Arrays.copyOf(latenciesMs, receiver.get(Tasks.TIMEOUT_SECONDS, TimeUnit.SECONDS));
    } finally {
      sender.cancel(true);
    }
  }

  private int sendAll(long startNs) throws IOException, InterruptedException {
    int sent = 0;
    for (int request = 0; sent < total; request++) {
      long dueNs = startNs + sent * intervalNs;
      Tasks.parkUntil(dueNs);
      window.acquire();
      long due = 1 + (System.nanoTime() - dueNs) / intervalNs;
      int log2 = Math.min(MAX_BATCH_LOG2, 63 - Long.numberOfLeadingZeros(due));
      int records = 1 << log2;
      sent += records;
      if ((stopping && due == records) || sent >= MAX_RECORDS - (1 << MAX_BATCH_LOG2)) {
        total = sent;
      }
      recordsInFlight.set(request % MAX_IN_FLIGHT, records);
      wire.send(frames[log2]);
    }
    return sent;
  }

  private int receiveAll(long startNs) throws IOException {
    int count = 0;
    for (int request = 0; count < total; request++) {
      Batch.requireAcknowledged(wire.receive());
      long elapsedNs = System.nanoTime() - startNs;
      for (int left = recordsInFlight.get(request % MAX_IN_FLIGHT); left > 0; left--, count++) {
        latenciesMs[count] = (elapsedNs - count * intervalNs) / 1e6;
      }
      window.release();
    }
    return count;
  }
}
