package dev.tidemark.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Kafka's Java clients with their defaults, for workloads that need retries or transactions. */
public record JavaClients(Map<String, Object> config) {
  /**
   * The outcome of {@link #writeSteadily}. {@code longestPauseMs} is the longest time between two
   * acknowledgments.
   */
  public record Writes(List<Double> latenciesMs, double longestPauseMs) {}

  public JavaClients with(String key, Object value) {
    Map<String, Object> extended = new HashMap<>(config);
    extended.put(key, value);
    return new JavaClients(extended);
  }

  public KafkaProducer<byte[], byte[]> producer() {
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  KafkaConsumer<byte[], byte[]> consumer() {
    return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /**
   * Sends records of 100 bytes on a fixed schedule while {@code meanwhile} runs, and waits until
   * all are acknowledged. Each value starts with its index. A record's latency is measured from
   * when it was due to be sent.
   */
  public Writes writeSteadily(Topic topic, int recordsPerSecond, Callable<?> meanwhile)
      throws Exception {
    return with("linger.ms", 0).write(topic, recordsPerSecond, index -> null, meanwhile);
  }

  /**
   * Like {@link #writeSteadily}, but with the default {@code linger.ms}, and to the partitions in
   * turn. The producer would stay with one, and miss a pause of the others.
   */
  public Writes writeToAll(Topic topic, int recordsPerSecond, Callable<?> meanwhile)
      throws Exception {
    int partitions = topic.partitions().size();
    return write(topic, recordsPerSecond, index -> index % partitions, meanwhile);
  }

  private Writes write(
      Topic topic,
      int recordsPerSecond,
      IntFunction<@Nullable Integer> partitionOfIndex,
      Callable<?> meanwhile)
      throws Exception {
    List<Double> latenciesMs = Collections.synchronizedList(new ArrayList<>());
    AtomicLong longestPauseNs = new AtomicLong();
    AtomicReference<Exception> failure = new AtomicReference<>();
    try (var producer = producer()) {
      producer.send(new ProducerRecord<>(topic.name(), new byte[0])).get(); // connects
      long startNs = System.nanoTime();
      AtomicLong lastAckNs = new AtomicLong(startNs);
      Future<?> other = Tasks.start(meanwhile);
      for (int i = 0; !other.isDone(); i++) {
        long dueNs = startNs + i * 1_000_000_000L / recordsPerSecond;
        Tasks.parkUntil(dueNs);
        var _ =
            producer.send(
                new ProducerRecord<>(
                    topic.name(),
                    partitionOfIndex.apply(i),
                    null,
                    ByteBuffer.allocate(100).putInt(i).array()),
                (metadata, error) -> {
                  long nowNs = System.nanoTime();
                  failure.compareAndSet(null, error);
                  latenciesMs.add((nowNs - dueNs) / 1e6);
                  longestPauseNs.accumulateAndGet(nowNs - lastAckNs.getAndSet(nowNs), Math::max);
                });
      }
      other.get();
    }
    if (failure.get() != null) {
      throw new IOException("A write to " + topic.name() + " failed", failure.get());
    }
    return new Writes(latenciesMs, longestPauseNs.get() / 1e6);
  }

  /**
   * Reads the topic from its beginning, and throws unless it has at least {@code records} records.
   */
  public void read(Topic topic, long records, Consumer<byte[]> values) throws TimeoutException {
    // Keep the wait short, because closing the consumer waits for its last fetch, which finds no
    // records.
    try (var consumer = with("fetch.max.wait.ms", 10).consumer()) {
      consumer.assign(topic.partitions());
      consumer.seekToBeginning(topic.partitions());
      long read = 0;
      long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Tasks.TIMEOUT_SECONDS);
      while (read < records) {
        if (System.nanoTime() > endNs) {
          throw new TimeoutException(
              "Read only %d of %d acknowledged records of %s"
                  .formatted(read, records, topic.name()));
        }
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          values.accept(record.value());
          read++;
        }
      }
    }
  }
}
