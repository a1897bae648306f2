package dev.tidemark.cli.failover;

import dev.tidemark.server.survey.ClusterCalls;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A Kafka producer that writes numbered records to one partition at a fixed rate, and a consumer
 * that reads them.
 */
final class CanaryLoad implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(50);
  private static final int RECORD_BYTES = 100;

  private final TopicPartition partition;
  private final String acks;
  private final LongSupplier clockMs;
  private final Arrivals acknowledged = new Arrivals();
  private final Arrivals read = new Arrivals();
  private final AtomicInteger sent = new AtomicInteger();
  private final AtomicInteger completed = new AtomicInteger();
  private final CompletableFuture<Boolean> writer;
  private final CompletableFuture<Boolean> reader;
  private volatile boolean writing = true;
  private volatile boolean closed;

  CanaryLoad(
      TopicPartition partition, String acks, Properties configs, int rate, LongSupplier clockMs) {
    this.partition = partition;
    this.acks = acks;
    this.clockMs = clockMs;
    Properties own = new Properties();
    own.putAll(configs);
    own.putAll(
        Map.of(
            "client.id",
            "tidemark-rehearse-" + acks,
            "acks",
            acks,
            "auto.offset.reset",
            "earliest",
            "allow.auto.create.topics",
            "false"));
    writer = ClusterCalls.async(() -> write(own, rate));
    reader = ClusterCalls.async(() -> read(own));
  }

  /** Returns a condition that holds once a record sent from now on is acknowledged and read. */
  BooleanSupplier roundTrip() {
    int next = sent.get();
    return () -> acknowledged.end() > next && read.end() > next;
  }

  /** Rethrows the failure of either client. */
  void check() {
    writer.getNow(false);
    reader.getNow(false);
  }

  void startMeasuring() {
    acknowledged.resetGap();
    read.resetGap();
  }

  void stopWriting() {
    writing = false;
  }

  /** Returns whether every write has its result, and the reader has seen the whole log. */
  boolean isDrained() {
    return reader.getNow(false);
  }

  long longestGapMs() {
    return Math.max(acknowledged.longestGapMs(), read.longestGapMs());
  }

  long writerGapBeforeMs(long timeMs) {
    return acknowledged.gapBeforeMs(timeMs);
  }

  RehearsalReport.Result result(long fromMs, long toMs) {
    return RehearsalReport.Result.of(acks, sent.get(), acknowledged, read, fromMs, toMs);
  }

  private boolean write(Properties configs, int rate) throws InterruptedException {
    var producer =
        new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    try {
      long startMs = clockMs.getAsLong();
      while (!closed && (writing || completed.get() < sent.get())) {
        if (!writing || sent.get() > (clockMs.getAsLong() - startMs) * rate / 1000) {
          Thread.sleep(1);
          continue;
        }
        int sequence = sent.getAndIncrement();
        byte[] value = ByteBuffer.allocate(RECORD_BYTES).putInt(sequence).array();
        var _ =
            producer.send(
                new ProducerRecord<>(partition.topic(), partition.partition(), null, value),
                (metadata, error) -> {
                  if (error == null) {
                    acknowledged.add(sequence, clockMs.getAsLong());
                  }
                  completed.incrementAndGet();
                });
      }
      return !closed;
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  private boolean read(Properties configs) {
    var consumer =
        new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    try {
      consumer.assign(List.of(partition));
      // Read up to the last acknowledged record. It was written long after the failover, so any
      // earlier record that is still missing is lost.
      while (!closed && !(writer.isDone() && read.end() >= acknowledged.end())) {
        consumer
            .poll(POLL)
            .forEach(
                record -> read.add(ByteBuffer.wrap(record.value()).getInt(), clockMs.getAsLong()));
      }
      return !closed;
    } finally {
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  /**
   * Stops both clients and waits for them. Otherwise the producer's metadata requests could
   * recreate the topic after it is deleted.
   */
  @Override
  public void close() {
    closed = true;
    CompletableFuture.allOf(writer, reader)
        .handle((done, error) -> true)
        .completeOnTimeout(false, ClusterCalls.TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .join();
  }
}
