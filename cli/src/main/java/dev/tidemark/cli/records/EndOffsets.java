package dev.tidemark.cli.records;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.SuggestedCommand;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** The offsets at which a consumer stops reading its assigned partitions. */
final class EndOffsets {
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

  private final Consumer<?, ?> consumer;
  private final Map<TopicPartition, Long> ends;

  /** The positions in the partitions that are not read to their end yet. */
  private final Map<TopicPartition, Long> positions = new HashMap<>();

  private long progressNs = System.nanoTime();

  EndOffsets(Consumer<?, ?> consumer, Map<TopicPartition, Long> ends) {
    this.consumer = consumer;
    this.ends = ends;
    ends.keySet().forEach(partition -> positions.put(partition, -1L));
  }

  boolean includes(ConsumerRecord<?, ?> record) {
    return record.offset()
        < ends.getOrDefault(new TopicPartition(record.topic(), record.partition()), 0L);
  }

  /**
   * Pauses the partitions that are read to their end, and returns whether all are. It checks
   * positions, since the last offset may be a marker or a gap.
   */
  boolean areReached() {
    for (TopicPartition partition : List.copyOf(positions.keySet())) {
      Long position = consumer.position(partition);
      if (!position.equals(positions.put(partition, position))) {
        progressNs = System.nanoTime();
      }
      if (position >= ends.getOrDefault(partition, 0L)) {
        positions.remove(partition);
        consumer.pause(List.of(partition));
      }
    }
    return positions.isEmpty();
  }

  /** Fails if no position has moved for a long time. Call after {@link #areReached} was false. */
  void requireProgress() throws CommandException {
    if (Duration.ofNanos(System.nanoTime() - progressNs).compareTo(STALL_TIMEOUT) > 0) {
      TopicPartition partition = positions.keySet().iterator().next();
      throw CommandException.failed(
          "reading %s stalled at offset %d, before its end at %d; see '%s'"
              .formatted(
                  partition,
                  positions.get(partition),
                  ends.get(partition),
                  SuggestedCommand.of("topic describe", partition.topic(), "")));
    }
  }
}
