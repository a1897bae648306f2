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
 * A thread that reads all partitions of a topic from their begin as they grow, asks where they end
 * in between, and keeps what it saw.
 */
final class Reader {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final List<TopicPartition> partitions;
  private final KafkaConsumer<String, byte[]> consumer;
  private final Thread thread;
  private final List<Polled> polled = new ArrayList<>();
  private final Map<Integer, Long> positions = new HashMap<>();
  private final Map<TopicPartition, Long> ends = new HashMap<>();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /** Starts to read; {@code rack} is where the reader is, empty for nowhere. */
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
        consumer.poll(POLL).forEach(this::see);
        askEnds();
      } catch (RetriableException e) {
        // A broker is gone; the next round asks another one.
      } catch (RuntimeException e) {
        violations.add("a reader failed: " + e);
        return;
      }
    }
  }

  private synchronized void see(ConsumerRecord<String, byte[]> record) {
    long position = positions.getOrDefault(record.partition(), 0L);
    polled.add(new Polled(record.partition(), position, record.offset(), record.key()));
    positions.put(record.partition(), record.offset() + 1);
    notifyAll();
  }

  /** Waits until it is past all these, at most a minute; what it has not read by then is unseen. */
  synchronized void awaitPast(List<Writer.Acknowledged> records) throws InterruptedException {
    long endNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    for (Writer.Acknowledged one : records) {
      while (positions.getOrDefault(one.partition(), 0L) <= one.offset()
          && System.nanoTime() < endNs) {
        TimeUnit.NANOSECONDS.timedWait(this, endNs - System.nanoTime());
      }
    }
  }

  private void askEnds() {
    consumer
        .endOffsets(partitions, PATIENCE)
        .forEach(
            (partition, end) -> {
              Long before = ends.put(partition, end);
              if (before != null && end < before) {
                violations.add("%s: ended at %d, then at %d".formatted(partition, before, end));
              }
            });
  }

  /** Ends reading. */
  void stop() throws InterruptedException {
    stopped = true;
    thread.join();
    consumer.close();
  }

  /** The same for several, which take their time together. */
  static void stopAll(Collection<Reader> readers) throws InterruptedException {
    readers.forEach(reader -> reader.stopped = true);
    for (Reader reader : readers) {
      reader.stop();
    }
  }

  /** What was read, in its order; after {@link #stop}. */
  List<Polled> polled() {
    return polled;
  }

  /** What must not have happened. */
  List<String> violations() {
    return List.copyOf(violations);
  }
}
