package dev.tidemark.fault;

import dev.tidemark.process.Installation;
import dev.tidemark.sim.check.PartitionHistory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A thread that writes numbered records to all partitions of a topic with an idempotent producer
 * and acks=all, and records the acknowledgments.
 */
final class Writer {
  private static final int MAX_VALUE_BYTES = 1500;

  /** Only the optimizing compiler has AES intrinsics. Without them TLS would use all CPU time. */
  private static final int MAX_SLOWLY_ENCRYPTED_BYTES = 100;

  private static final long PAUSE_MS = 2;

  private final String name;
  private final String topic;
  private final int partitions;
  private final int maxValueBytes;
  private final Random random;
  private final KafkaProducer<String, byte[]> producer;
  private final Thread thread;
  private final ConcurrentLinkedQueue<Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Exception> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /** An acknowledged record, which was committed before {@code atNs}. */
  record Acknowledged(int partition, long offset, String key, long atNs) {
    Acknowledged(int partition, long offset, String key) {
      this(partition, offset, key, System.nanoTime());
    }

    /**
     * After a leader change, a client may send a sixth batch to the new leader before it retries
     * five. The first retry then gets DUPLICATE_SEQUENCE_NUMBER, which the client reports as a
     * success without an offset. The record must still be in the log.
     */
    void addTo(PartitionHistory history) {
      if (offset < 0) {
        history.acknowledgedDuplicate(key);
      } else {
        history.acknowledged(offset, key);
      }
    }
  }

  /** Starts the thread. The writer's name is the prefix of all its keys. */
  Writer(String name, Map<String, String> connection, String topic, int partitions, long seed) {
    this.name = name;
    this.topic = topic;
    this.partitions = partitions;
    boolean encryptsSlowly =
        connection.containsKey("ssl.truststore.location")
            && !Installation.compilerOptions().isEmpty();
    this.maxValueBytes = encryptsSlowly ? MAX_SLOWLY_ENCRYPTED_BYTES : MAX_VALUE_BYTES;
    this.random = new Random(seed);
    Map<String, Object> settings = new TreeMap<>();
    settings.putAll(connection);
    settings.put("acks", "all");
    settings.put("linger.ms", 5);
    settings.put("request.timeout.ms", 3000);
    settings.put("delivery.timeout.ms", 120_000);
    this.producer =
        new KafkaProducer<>(settings, new StringSerializer(), new ByteArraySerializer());
    this.thread = new Thread(this::run, "writer-" + name);
    thread.start();
  }

  private void run() {
    try {
      for (long number = 0; !stopped; number++) {
        for (int partition = 0; partition < partitions; partition++) {
          send(partition, "%s-%d".formatted(name, number));
        }
        Thread.sleep(PAUSE_MS); // limits the load, because the nodes share the machine
      }
      producer.flush();
    } catch (Exception e) {
      failures.add(e);
    }
  }

  private void send(int partition, String key) {
    byte[] value = new byte[random.nextInt(maxValueBytes)];
    byte[] start = key.getBytes(StandardCharsets.UTF_8);
    System.arraycopy(start, 0, value, 0, Math.min(start.length, value.length));
    var _ =
        producer.send(
            new ProducerRecord<>(topic, partition, key, value),
            (metadata, failure) -> onCompletion(metadata, key, failure));
  }

  private void onCompletion(RecordMetadata metadata, String key, Exception failure) {
    if (failure == null) {
      acknowledged.add(new Acknowledged(metadata.partition(), metadata.offset(), key));
    } else if (!(failure instanceof TimeoutException)) {
      failures.add(failure);
    }
  }

  /** Stops writing, and waits for the outcome of every record sent. */
  void stop() throws InterruptedException {
    stopped = true;
    thread.join(TimeUnit.SECONDS.toMillis(150));
    if (thread.isAlive()) {
      throw new AssertionError(name + " cannot end: what it sent has neither answer nor time-out");
    }
    producer.close();
  }

  /** Stops writing without waiting for responses. */
  void abandon() {
    stopped = true;
    producer.close(Duration.ZERO);
  }

  List<Acknowledged> acknowledged() {
    return List.copyOf(acknowledged);
  }

  /** All failures except timeouts, which leave a record's outcome unknown. */
  List<Exception> failures() {
    return List.copyOf(failures);
  }
}
