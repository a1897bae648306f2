package dev.tidemark.cli.records;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;

/**
 * Resets positions that have left the log, and says so on standard error. It replaces {@code
 * auto.offset.reset}, with which the consumer would skip records in silence.
 */
final class SkippedOffsets {
  private final Consumer<byte[], byte[]> consumer;
  private boolean hasSkipped;

  SkippedOffsets(Consumer<byte[], byte[]> consumer) {
    this.consumer = consumer;
  }

  /** Whether records were deleted before they were read. */
  boolean hasSkipped() {
    return hasSkipped;
  }

  ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      return consumer.poll(timeout);
    } catch (OffsetOutOfRangeException e) {
      e.offsetOutOfRangePartitions().forEach((partition, offset) -> reset(partition, offset, e));
      return ConsumerRecords.empty();
    }
  }

  private void reset(TopicPartition partition, long position, OffsetOutOfRangeException cause) {
    long start = consumer.beginningOffsets(List.of(partition)).getOrDefault(partition, 0L);
    if (position < start) {
      hasSkipped = true;
      System.err.printf(
          "Warning: offsets %d to %d of %s were deleted before they were read.%n",
          position, start - 1, partition);
      consumer.seek(partition, start);
      return;
    }
    OffsetAndMetadata diverged =
        cause instanceof LogTruncationException truncated
            ? truncated.divergentOffsets().get(partition)
            : null;
    long next = diverged == null ? start : Math.max(start, diverged.offset());
    System.err.printf(
        "Warning: %s was truncated or replaced below offset %d; continuing at %d.%n",
        partition, position, next);
    consumer.seek(partition, next);
  }
}
