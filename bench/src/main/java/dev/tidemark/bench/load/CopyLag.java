package dev.tidemark.bench.load;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Measures a copy's lag as its clients see it: from when a record is due at the source's producer
 * until the target's consumer has it. Both run in this JVM, and so share a clock.
 */
public final class CopyLag {
  private static final int RECORD_BYTES = 100;

  private CopyLag() {}

  /**
   * Writes records to the partitions in turn, and returns the lag of each in milliseconds. The
   * target must have all earlier records of the topic.
   */
  public static double[] lagsMs(
      JavaClients source, JavaClients target, Topic topic, int recordsPerSecond, int records)
      throws Exception {
    try (var consumer = target.consumer()) {
      consumer.assign(topic.partitions());
      consumer.seekToEnd(topic.partitions());
      topic.partitions().forEach(consumer::position); // the seek is lazy
      Future<?> writer = Tasks.start(() -> write(source, topic, recordsPerSecond, records));
      try {
        return read(consumer, writer, records);
      } finally {
        writer.cancel(true);
      }
    }
  }

  private static int write(JavaClients source, Topic topic, int recordsPerSecond, int records) {
    try (var producer = source.with("linger.ms", 0).producer()) {
      int partitions = producer.partitionsFor(topic.name()).size();
      long startNs = System.nanoTime();
      for (int i = 0; i < records; i++) {
        long dueNs = startNs + i * 1_000_000_000L / recordsPerSecond;
        Tasks.parkUntil(dueNs);
        byte[] value = ByteBuffer.allocate(RECORD_BYTES).putLong(dueNs).array();
        // A failed write shows as a record that the consumer misses.
        var _ = producer.send(new ProducerRecord<>(topic.name(), i % partitions, null, value));
      }
    }
    return records;
  }

  private static double[] read(
      KafkaConsumer<byte[], byte[]> consumer, Future<?> writer, int records) throws Exception {
    double[] lagsMs = new double[records];
    long lastReadNs = System.nanoTime();
    for (int count = 0; count < records; ) {
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
        lastReadNs = System.nanoTime();
        if (count == records) {
          throw new IllegalStateException("The target has more records than were written");
        }
        lagsMs[count++] = (lastReadNs - ByteBuffer.wrap(record.value()).getLong()) / 1e6;
      }
      if (writer.isDone()) {
        writer.get();
      }
      if (System.nanoTime() - lastReadNs > TimeUnit.SECONDS.toNanos(Tasks.TIMEOUT_SECONDS)) {
        throw new TimeoutException(
            "Only %d of %d records reached the target".formatted(count, records));
      }
    }
    return lagsMs;
  }
}
