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
import org.apache.kafka.common.errors.TimeoutException;

/** The offsets at which a consumer stops reading its assigned partitions. */
final class EndOffsets {
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);
  private static final long UNKNOWN = Long.MAX_VALUE;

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

  /**
   * The current ends of the assigned partitions. A new leader that cannot commit, as on full disks,
   * reports no latest offset but still serves fetches, whose responses then give the end.
   *
   * @throws TimeoutException if a leader does not respond at all
   */
  static EndOffsets ofAssignment(Consumer<?, ?> consumer) {
    Map<TopicPartition, Long> ends =
        new HashMap<>(consumer.beginningOffsets(consumer.assignment()));
    try {
      ends.putAll(consumer.endOffsets(consumer.assignment()));
    } catch (TimeoutException e) {
      System.err.println(
          "Warning: a new leader does not know its latest offset, because it cannot commit, as on full disks. Reading up to the high watermark, which may lack the last records; see 'tidemark doctor'.");
      ends.replaceAll((partition, start) -> UNKNOWN);
    }
    return new EndOffsets(consumer, ends);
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
      if (ends.getOrDefault(partition, 0L) == UNKNOWN) {
        consumer.currentLag(partition).ifPresent(lag -> ends.put(partition, position + lag));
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
      long end = ends.getOrDefault(partition, 0L);
      throw CommandException.failed(
          "reading %s stalled at offset %d, before its end%s; see '%s'"
              .formatted(
                  partition,
                  positions.get(partition),
                  end == UNKNOWN ? "" : " at " + end,
                  SuggestedCommand.of("topic describe", partition.topic(), "")));
    }
  }
}
