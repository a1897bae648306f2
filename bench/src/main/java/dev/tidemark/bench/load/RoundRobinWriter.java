package dev.tidemark.bench.load;

import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Writes records of 1 KiB to a topic's partitions in turn, with Kafka's Java producer and in
 * rounds. The producer is kept between rounds, unless the brokers fall so far behind that it is
 * closed to drop its backlog. Only {@link #acknowledged} may be called from several threads.
 */
public final class RoundRobinWriter implements AutoCloseable {
  private static final int VALUE_BYTES = 1024;

  /** The longest wait for a backlog at the end of a round. */
  private static final int MAX_DRAIN_MS = 1_500;

  private final Supplier<Producer<byte[], byte[]>> producers;
  private final Topic topic;
  private final byte[] value = new byte[VALUE_BYTES];
  private final AtomicLong acknowledged = new AtomicLong();
  private @Nullable Producer<byte[], byte[]> producer;
  private boolean droppedBacklog;

  public RoundRobinWriter(Supplier<Producer<byte[], byte[]>> producers, Topic topic) {
    this.producers = producers;
    this.topic = topic;
    new Random(1).nextBytes(value);
  }

  /** Returns the number of records that were acknowledged in all rounds. */
  public long acknowledged() {
    return acknowledged.get();
  }

  /** Whether the last round ended with records that were not acknowledged. */
  public boolean droppedBacklog() {
    return droppedBacklog;
  }

  /** Writes at full speed while {@code meanwhile} runs, and returns its result. */
  public <T> T flood(Callable<T> meanwhile) throws Exception {
    Round round = new Round(connect());
    AtomicBoolean stopping = new AtomicBoolean();
    Future<?> sender =
        Tasks.start(() -> {
          while (!stopping.get()) {
            round.send(() -> {});
          }
          return null;
        });
    T result;
    try {
      result = meanwhile.call();
    } finally {
      stopping.set(true);
    }
    drain(round, sender);
    return result;
  }

  /**
   * Writes on a fixed schedule, and returns each record's latency in milliseconds from when it was
   * due. For a dropped record, that is the time until it was dropped.
   */
  public double[] pace(int recordsPerSecond, double seconds) throws Exception {
    int count = (int) Math.ceil(recordsPerSecond * seconds);
    long intervalNs = 1_000_000_000L / recordsPerSecond;
    AtomicLongArray ackedAfterNs = new AtomicLongArray(count);
    Round round = new Round(connect());
    long startNs = System.nanoTime();
    Future<?> sender =
        Tasks.start(() -> {
          for (int i = 0; i < count; i++) {
            int index = i;
            Tasks.parkUntil(startNs + i * intervalNs);
            round.send(() -> ackedAfterNs.set(index, System.nanoTime() - startNs));
          }
          return null;
        });
    Tasks.parkUntil(startNs + count * intervalNs);
    drain(round, sender);
    long droppedAfterNs = System.nanoTime() - startNs;
    double[] latenciesMs = new double[count];
    for (int i = 0; i < count; i++) {
      long endedAfterNs = ackedAfterNs.get(i) > 0 ? ackedAfterNs.get(i) : droppedAfterNs;
      latenciesMs[i] = (endedAfterNs - i * intervalNs) / 1e6;
    }
    return latenciesMs;
  }

  private Producer<byte[], byte[]> connect() {
    if (producer == null) {
      producer = producers.get();
      producer.partitionsFor(topic.name());
    }
    return producer;
  }

  private void drain(Round round, Future<?> sender) throws Exception {
    BooleanSupplier hasBacklog = () -> !sender.isDone() || round.outstanding.get() > 0;
    long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(MAX_DRAIN_MS);
    while (hasBacklog.getAsBoolean() && System.nanoTime() < endNs) {
      Thread.sleep(5);
    }
    if (round.failure.get() != null) {
      throw new IOException("A write to " + topic.name() + " failed", round.failure.get());
    }
    if (sender.isDone()) {
      sender.get();
    }
    droppedBacklog = hasBacklog.getAsBoolean();
    if (droppedBacklog) {
      close(); // also ends a sender that waits for buffer space
    }
  }

  @Override
  public void close() {
    if (producer != null) {
      producer.close(Duration.ZERO);
      producer = null;
    }
  }

  /** The state of one round, which keeps the failures of a dropped backlog out of the next. */
  private final class Round {
    final AtomicLong outstanding = new AtomicLong();
    final AtomicReference<Exception> failure = new AtomicReference<>();
    private final Producer<byte[], byte[]> open;
    private int partition;

    Round(Producer<byte[], byte[]> open) {
      this.open = open;
    }

    /** Blocks while the producer's buffer is full. */
    void send(Runnable onAcknowledged) {
      outstanding.incrementAndGet();
      var _ =
          open.send(
              new ProducerRecord<>(topic.name(), partition, null, value),
              (metadata, error) -> {
                if (error == null) {
                  onAcknowledged.run();
                  acknowledged.incrementAndGet();
                } else {
                  failure.compareAndSet(null, error);
                }
                outstanding.decrementAndGet();
              });
      partition = (partition + 1) % topic.leaders().size();
    }
  }
}
