package dev.tidemark.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends one batch repeatedly on a fixed schedule, over connections that take turns and have up to
 * five requests in flight each. Latency is measured from when a request was due, so it includes the
 * backlog of an overloaded broker.
 */
public record OfferedLoad(Batch batch, int connections, double requestsPerSecond) {
  private static final int MAX_IN_FLIGHT = 5;
  private static final long LEAD_NS = 50_000_000;

  /** How long after the end of the schedule a backlog is still sent. */
  private static final long GRACE_NS = 1_000_000_000;

  /**
   * The outcome of a run.
   *
   * @param latenciesMs in the order of the schedule; for a request that was never sent, the time
   *     until the run ended
   */
  @SuppressWarnings("ArrayRecordComponent") // millions of values, which are never compared
  public record Outcome(double[] latenciesMs, long acknowledged) {}

  public Outcome write(Topic topic, double seconds) throws Exception {
    return new Run(this, seconds, Batch::requireAcknowledged).on(topic);
  }

  /** Sends the same requests to a relay, whose responses are empty. */
  public Outcome relay(Topic topic, double seconds) throws Exception {
    return new Run(this, seconds, response -> {}).on(topic);
  }

  private static final class Run {
    private final OfferedLoad load;
    private final double seconds;
    private final Streams.ResponseHandler handler;
    private final double[] latenciesMs;
    private long startNs;

    Run(OfferedLoad load, double seconds, Streams.ResponseHandler handler) {
      this.load = load;
      this.seconds = seconds;
      this.handler = handler;
      this.latenciesMs =
          new double[Math.max(load.connections, (int) (seconds * load.requestsPerSecond))];
    }

    Outcome on(Topic topic) throws Exception {
      List<Wire> wires = new ArrayList<>();
      try {
        List<Callable<Long>> clients = new ArrayList<>();
        for (int i = 0; i < load.connections; i++) {
          int first = i;
          int partition = i % topic.leaders().size();
          Wire wire = new Wire(topic.leaders().get(partition));
          wires.add(wire);
          ByteBuffer frame = load.batch.frame(topic.name(), partition);
          clients.add(() -> exchange(wire, frame, first));
        }
        System.gc(); // now, rather than during the measurement
        startNs = System.nanoTime() + LEAD_NS;
        return new Outcome(
            latenciesMs, Tasks.all(seconds, clients).stream().mapToLong(Long::longValue).sum());
      } finally {
        for (Wire wire : wires) {
          wire.close();
        }
      }
    }

    private long dueNs(int request) {
      return startNs + (long) (request * 1e9 / load.requestsPerSecond);
    }

    /** Returns the number of requests that this connection had acknowledged. */
    private long exchange(Wire wire, ByteBuffer frame, int first) throws IOException {
      Semaphore window = new Semaphore(MAX_IN_FLIGHT);
      AtomicInteger last = new AtomicInteger(Integer.MAX_VALUE);
      Future<?> sender =
          Tasks.start(() -> {
            for (int i = first; i <= last.get(); i += load.connections) {
              Tasks.parkUntil(dueNs(i));
              window.acquire();
              if (i + load.connections >= latenciesMs.length
                  || System.nanoTime() > dueNs(latenciesMs.length) + GRACE_NS) {
                last.set(i);
              }
              wire.send(frame);
            }
            return null;
          });
      try {
        long acknowledged = 0;
        for (int i = first; i < latenciesMs.length; i += load.connections) {
          if (i <= last.get()) {
            handler.accept(wire.receive());
            window.release();
            acknowledged++;
          }
          latenciesMs[i] = (System.nanoTime() - dueNs(i)) / 1e6;
        }
        return acknowledged;
      } finally {
        sender.cancel(true);
      }
    }
  }
}
