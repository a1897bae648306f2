package dev.tidemark.fault;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A thread that consumes all partitions of a topic from the beginning, requests their end offsets
 * between polls, and records the results.
 */
final class Reader {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final List<TopicPartition> partitions;
  private final KafkaConsumer<String, byte[]> consumer;
  private final Thread thread;
  private final List<Polled> polled = new ArrayList<>();
  private final Map<Integer, Long> positions = new HashMap<>();
  private final Map<TopicPartition, Long> ends = new HashMap<>();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /** Starts the thread; {@code rack} is the consumer's rack, or empty for none. */
  Reader(Map<String, String> connection, String topic, int count, String rack) {
    this.partitions =
        IntStream.range(0, count).mapToObj(index -> new TopicPartition(topic, index)).toList();
    Map<String, Object> settings = new TreeMap<>();
    settings.putAll(connection);
    settings.put("client.rack", rack);
    settings.put("enable.auto.commit", false);
    settings.put("auto.offset.reset", "none");
    settings.put("request.timeout.ms", 3000);
    settings.put("default.api.timeout.ms", 3000);
    this.consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer());
    this.thread = new Thread(this::run, "reader");
    thread.start();
  }

  private void run() {
    consumer.assign(partitions);
    partitions.forEach(partition -> consumer.seek(partition, 0));

    while (!stopped) {
      try {
        consumer.poll(POLL).forEach(this::onRecord);
        checkEndOffsets();
      } catch (RetriableException e) {
        // A broker is down; the next round tries another one.
      } catch (RuntimeException e) {
        violations.add("a reader failed: " + e);
        return;
      }
    }
  }

  private synchronized void onRecord(ConsumerRecord<String, byte[]> record) {
    long position = positions.getOrDefault(record.partition(), 0L);
    polled.add(new Polled(record.partition(), position, record.offset(), record.key()));
    positions.put(record.partition(), record.offset() + 1);
    notifyAll();
  }

  /** Waits up to a minute until the consumer is past these records. Any others count as unseen. */
  synchronized void awaitPast(List<Writer.Acknowledged> records) throws InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    for (Writer.Acknowledged one : records) {
      while (positions.getOrDefault(one.partition(), 0L) <= one.offset()
          && System.nanoTime() < endNs) {
        TimeUnit.NANOSECONDS.timedWait(this, endNs - System.nanoTime());
      }
    }
  }

  private void checkEndOffsets() {
    consumer
        .endOffsets(partitions, TIMEOUT)
        .forEach((partition, end) -> {
          Long before = ends.put(partition, end);
          if (before != null && end < before) {
            violations.add("%s: ended at %d, then at %d".formatted(partition, before, end));
          }
        });
  }

  void stop() throws InterruptedException {
    stopped = true;
    thread.join();
    consumer.close();
  }

  /** Stops several readers in parallel. */
  static void stopAll(Collection<Reader> readers) throws InterruptedException {
    readers.forEach(reader -> reader.stopped = true);
    for (Reader reader : readers) {
      reader.stop();
    }
  }

  /** The records read, in order. Call it after {@link #stop}. */
  List<Polled> polled() {
    return polled;
  }

  List<String> violations() {
    return List.copyOf(violations);
  }
}
