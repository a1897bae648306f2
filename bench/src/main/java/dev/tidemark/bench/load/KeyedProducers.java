package dev.tidemark.bench.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Java producers that take turns to send keyed JSON records, with lz4 and otherwise defaults. */
public final class KeyedProducers implements AutoCloseable {
  private static final int KEYS = 100_000;
  private static final int ITEMS = 6;

  /**
   * An open batch takes about 150 KB for its lz4 buffers, so a backlog could fill the heap. The
   * wait for a permit counts as latency.
   */
  private static final int MAX_UNACKNOWLEDGED = (int) (Runtime.getRuntime().maxMemory() / 400_000);

  private final String topic;
  private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private final Semaphore permits = new Semaphore(MAX_UNACKNOWLEDGED);
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private long sent;

  public KeyedProducers(JavaClients clients, Topic topic, int count) {
    this.topic = topic.name();
    for (int i = 0; i < count; i++) {
      producers.add(clients.with("compression.type", "lz4").producer());
    }
  }

  /** Sends one record from each producer to each broker, so that all have logged in. */
  public void connect(int brokers) throws Exception {
    for (var producer : producers) {
      for (int partition = 0; partition < brokers; partition++) {
        send(producer, new ProducerRecord<>(topic, partition, null, order(0)), () -> {});
      }
    }
    awaitAcknowledgments();
  }

  /** Sends at a fixed total rate. Returns each record's time from when it was due to its ack. */
  public double[] latenciesMs(int recordsPerSecond, double seconds) throws Exception {
    double[] latenciesMs = new double[(int) Math.max(1, recordsPerSecond * seconds)];
    long startNs = System.nanoTime();
    for (int i = 0; i < latenciesMs.length; i++) {
      int index = i;
      int customer = random.nextInt(KEYS);
      var record =
          new ProducerRecord<>(topic, ("customer-" + customer).getBytes(UTF_8), order(customer));
      long dueNs = startNs + i * 1_000_000_000L / recordsPerSecond;
      Tasks.parkUntil(dueNs);
      send(
          producers.get(i % producers.size()),
          record,
          () -> latenciesMs[index] = (System.nanoTime() - dueNs) / 1e6);
    }
    awaitAcknowledgments();
    return latenciesMs;
  }

  private void send(
      KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, Runnable onAck)
      throws Exception {
    acquire(1);
    sent++;
    var _ =
        producer.send(
            record,
            (metadata, error) -> {
              failure.compareAndSet(null, error);
              onAck.run();
              permits.release();
            });
  }

  private void awaitAcknowledgments() throws Exception {
    acquire(MAX_UNACKNOWLEDGED);
    permits.release(MAX_UNACKNOWLEDGED);
  }

  private void acquire(int count) throws Exception {
    if (!permits.tryAcquire(count, Tasks.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new TimeoutException("Writes to " + topic + " were not acknowledged");
    }
    if (failure.get() != null) {
      throw new IOException("A write to " + topic + " failed", failure.get());
    }
  }

  /** About 500 bytes. */
  private byte[] order(int customer) {
    StringBuilder json = new StringBuilder(600);
    json.append("{\"id\":\"").append(Long.toHexString(random.nextLong()));
    json.append("\",\"customer\":").append(customer);
    json.append(",\"createdMs\":").append(System.currentTimeMillis());
    json.append(",\"status\":\"accepted\",\"currency\":\"EUR\",\"items\":[");
    for (int i = 0; i < ITEMS; i++) {
      json.append(i == 0 ? "" : ",").append("{\"sku\":\"article-").append(random.nextInt(KEYS));
      json.append("\",\"quantity\":").append(1 + random.nextInt(9));
      json.append(",\"priceInCents\":").append(random.nextInt(KEYS)).append('}');
    }
    return json.append("]}").toString().getBytes(UTF_8);
  }

  /** The number of records so far. */
  public long sent() {
    return sent;
  }

  @Override
  public void close() {
    producers.forEach(producer -> producer.close(Duration.ZERO));
  }
}
