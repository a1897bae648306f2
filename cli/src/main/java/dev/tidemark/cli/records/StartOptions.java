package dev.tidemark.cli.records;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TimeConverter;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code consume} that say where to start. */
final class StartOptions {
  private static final int MAX_LAST = 1_000_000;

  @Option(
      names = "--from-beginning",
      description = "Start at the earliest offset instead of the latest.")
  boolean fromBeginning;

  @Option(
      names = {"-o", "--offset"},
      paramLabel = "N",
      description =
          "Start at this offset. Needs --partition if the topic has several. -N means --last N.")
  @Nullable Long offset;

  @Option(
      names = "--last",
      paramLabel = "N",
      description = "Start with the last N records of each partition.")
  @Nullable Long last;

  @Option(
      names = "--from-time",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description =
          "Start at the first record at or after a time, such as 2026-01-31T09:00Z or '2h ago'.")
  @Nullable Instant fromTime;

  /** Whether the start needs a seek, which a group member and a consistent read cannot do. */
  boolean seeks() {
    return offset != null || last != null || fromTime != null;
  }

  void validate() throws CommandException {
    int given =
        (fromBeginning ? 1 : 0)
            + (offset == null ? 0 : 1)
            + (last == null ? 0 : 1)
            + (fromTime == null ? 0 : 1);
    if (given > 1) {
      throw CommandException.usage(
          "give only one of --from-beginning, --offset, --last and --from-time");
    }
    if (offset != null && offset < 0) {
      last = -offset;
      offset = null;
    }
    if (last != null && (last < 1 || last > MAX_LAST)) {
      throw CommandException.usage(
          "--last must be from 1 to %d; for more, use --from-time or --from-beginning"
              .formatted(MAX_LAST));
    }
  }

  /**
   * Assigns the partitions, and seeks to the start.
   *
   * @param needsPosition whether the consumer has no reset policy to find its own start
   */
  void assign(
      Consumer<byte[], byte[]> consumer,
      List<TopicPartition> partitions,
      boolean needsPosition,
      TransactionNotice transactions)
      throws CommandException {
    Map<TopicPartition, Long> starts = new HashMap<>();
    if (offset != null) {
      starts.put(partitions.get(0), requireInRange(consumer, partitions, offset, transactions));
    } else if (last != null) {
      starts.putAll(LastRecords.startOffsets(consumer, partitions, last.intValue()));
    } else if (fromTime != null) {
      long timeMs = fromTime.toEpochMilli();
      starts.putAll(offsetsAt(consumer, partitions, timeMs));
      transactions
          .startsBehindOpen(OffsetSpec.forTimestamp(timeMs))
          .forEach((partition, start) -> starts.merge(partition, start, Math::max));
    } else if (needsPosition && !fromBeginning) {
      starts.putAll(transactions.startsBehindOpen(OffsetSpec.latest()));
    }
    consumer.assign(partitions);
    if (needsPosition && fromBeginning) {
      consumer.seekToBeginning(partitions);
    } else if (needsPosition && !seeks()) {
      consumer.seekToEnd(partitions);
    }
    starts.forEach(consumer::seek);
  }

  /** The consumer would silently reset an offset that is out of range. */
  private static long requireInRange(
      Consumer<byte[], byte[]> consumer,
      List<TopicPartition> partitions,
      long offset,
      TransactionNotice transactions)
      throws CommandException {
    TopicPartition one = partitions.get(0);
    if (partitions.size() > 1) {
      throw CommandException.usage(
          "--offset needs --partition, since %s has %d partitions"
              .formatted(one.topic(), partitions.size()));
    }
    long start = consumer.beginningOffsets(partitions).getOrDefault(one, 0L);
    long end = consumer.endOffsets(partitions).getOrDefault(one, 0L);
    TransactionNotice.Open open = offset > end ? transactions.openIn(one) : null;
    if (open != null) {
      end = open.highWatermark();
    }
    if (offset < start || offset > end) {
      throw CommandException.failed(
          "--offset %d is out of range for %s; give one from %d to %d"
              .formatted(offset, one, start, end));
    }
    return offset;
  }

  private static Map<TopicPartition, Long> offsetsAt(
      Consumer<byte[], byte[]> consumer, List<TopicPartition> partitions, long timeMs) {
    // The ends are looked up first, so that no record is skipped that arrives during the search.
    Map<TopicPartition, Long> offsets = new HashMap<>(consumer.endOffsets(partitions));
    Map<TopicPartition, Long> times = new HashMap<>();
    partitions.forEach(partition -> times.put(partition, timeMs));
    Map<TopicPartition, OffsetAndTimestamp> found = consumer.offsetsForTimes(times);
    for (TopicPartition partition : partitions) {
      OffsetAndTimestamp first = found.get(partition);
      if (first != null) {
        offsets.put(partition, first.offset());
      }
    }
    return offsets;
  }
}
