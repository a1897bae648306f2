package dev.tidemark.cli.records;

import dev.tidemark.cli.common.CommandException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds where the last N records of each partition start. Subtracting N from the end is not enough,
 * because compaction, markers and aborted transactions leave offsets without a record. So the
 * search reads ranges that double in size, backward from the end, until it has seen N records.
 */
final class LastRecords {
  private static final Duration POLL = Duration.ofMillis(250);

  private final long logStartOffset;
  private int missing;
  private long rangeStart;
  private long rangeEnd;

  /** The offsets of the last records in the range so far; at most {@link #missing}. */
  private final Deque<Long> seen = new ArrayDeque<>();

  private LastRecords(long logStartOffset, long endOffset, int count) {
    this.logStartOffset = logStartOffset;
    this.missing = count;
    this.rangeStart = Math.max(logStartOffset, endOffset - count);
    this.rangeEnd = endOffset;
  }

  /** Changes the consumer's assignment and positions. */
  static Map<TopicPartition, Long> startOffsets(
      Consumer<byte[], byte[]> consumer, List<TopicPartition> partitions, int count)
      throws CommandException {
    Map<TopicPartition, Long> logStarts = consumer.beginningOffsets(partitions);
    Map<TopicPartition, LastRecords> searches = new HashMap<>();
    consumer
        .endOffsets(partitions)
        .forEach((partition, end) ->
            searches.put(
                partition, new LastRecords(logStarts.getOrDefault(partition, 0L), end, count)));
    Map<TopicPartition, Long> starts = new HashMap<>();
    while (!searches.isEmpty()) {
      readRanges(consumer, searches);
      searches.forEach((partition, search) -> {
        if (search.isDone()) {
          starts.put(partition, search.startOffset());
        } else {
          search.extend();
        }
      });
      searches.keySet().removeAll(starts.keySet());
    }
    return starts;
  }

  private static void readRanges(
      Consumer<byte[], byte[]> consumer, Map<TopicPartition, LastRecords> searches)
      throws CommandException {
    consumer.assign(List.copyOf(searches.keySet()));
    Map<TopicPartition, Long> ends = new HashMap<>();
    searches.forEach((partition, search) -> {
      consumer.seek(partition, search.rangeStart);
      ends.put(partition, search.rangeEnd);
    });
    EndOffsets remaining = new EndOffsets(consumer, ends);
    while (!remaining.areReached()) {
      remaining.requireProgress();
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
        LastRecords search = searches.get(new TopicPartition(record.topic(), record.partition()));
        if (search != null && remaining.includes(record)) {
          search.add(record.offset());
        }
      }
    }
    consumer.resume(consumer.paused());
  }

  private void add(long offset) {
    if (seen.size() == missing) {
      seen.removeFirst();
    }
    seen.addLast(offset);
  }

  private boolean isDone() {
    return seen.size() == missing || rangeStart == logStartOffset;
  }

  private long startOffset() {
    return seen.size() == missing ? seen.getFirst() : rangeStart;
  }

  private void extend() {
    long size = rangeEnd - rangeStart;
    missing -= seen.size();
    seen.clear();
    rangeEnd = rangeStart;
    rangeStart = Math.max(logStartOffset, rangeEnd - 2 * size);
  }
}
