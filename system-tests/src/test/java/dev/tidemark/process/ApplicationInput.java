package dev.tidemark.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Appends numbered lines to a file, and as many keyed events to a topic, at a steady rate. */
final class ApplicationInput implements AutoCloseable {
  private static final int INTERVAL_MS = 20;
  private static final int KEYS = 12;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final KafkaProducer<String, String> producer;
  private final Future<?> writes;
  private int next;

  ApplicationInput(Path file, String bootstrap, String topic) {
    producer = producer(bootstrap);
    writes =
        timer.scheduleWithFixedDelay(
            () -> write(file, topic), 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  static KafkaProducer<String, String> producer(String bootstrap) {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer());
  }

  private void write(Path file, String topic) {
    int number = next++;
    try {
      Files.writeString(file, number + "\n", StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var _ =
        producer.send(
            new ProducerRecord<>(topic, "key" + number % KEYS, "" + number),
            (metadata, failure) -> acknowledged.addAndGet(failure == null ? 1 : 0));
  }

  /** How many events were acknowledged. Throws if the input has stopped. */
  int acknowledged() throws Exception {
    if (writes.isDone()) {
      writes.get();
    }
    return acknowledged.get();
  }

  @Override
  public void close() {
    timer.shutdown();
    try {
      timer.awaitTermination(1, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    producer.close();
  }
}
