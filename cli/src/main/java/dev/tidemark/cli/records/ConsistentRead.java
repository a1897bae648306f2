package dev.tidemark.cli.records;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.client.Consistency;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code consume} that select a consistency level, and the read at that level. */
final class ConsistentRead {
  /** Prints one record. */
  interface Sink {
    void accept(ConsumerRecord<byte[], byte[]> record) throws IOException;
  }

  private static final List<String> LEVELS =
      List.of("eventual", "bounded", "session", "linearizable");

  @Option(
      names = "--consistency",
      paramLabel = "LEVEL",
      description =
          "eventual, bounded, session or linearizable. Reads each partition from its start,"
              + " reports position and staleness on standard error, and exits.")
  @Nullable String level;

  @Option(
      names = "--max-staleness",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "The bound of a bounded read, such as 500ms.")
  @Nullable Duration maxStaleness;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      split = "[,\\s]+",
      splitSynopsisLabel = ",",
      description = "A write that a session read must include; may be repeated.")
  @Nullable List<String> tokenTexts;

  private final List<Token> tokens = new ArrayList<>();

  boolean isRequested() {
    return level != null || maxStaleness != null || tokenTexts != null;
  }

  void validate() throws CommandException {
    String chosen = level != null ? level : tokenTexts != null ? "session" : "bounded";
    if (!LEVELS.contains(chosen)) {
      throw CommandException.usage(
          "--consistency " + chosen + " is not one of " + String.join(", ", LEVELS));
    }
    try {
      Objects.requireNonNullElse(tokenTexts, List.<String>of())
          .forEach(text -> tokens.add(Token.parse(text)));
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(FailureText.of(e));
    }
    requirePair(chosen, "bounded", "--max-staleness", maxStaleness != null);
    requirePair(chosen, "session", "--token", !tokens.isEmpty());
  }

  private static void requirePair(String chosen, String level, String option, boolean given)
      throws CommandException {
    if (chosen.equals(level) != given) {
      throw CommandException.usage(
          given
              ? "%s applies to --consistency %s, not %s; remove one of them"
                  .formatted(option, level, chosen)
              : "--consistency " + level + " needs " + option);
    }
  }

  /** Returns where the read has ended in each partition that {@code maxRecords} has not cut. */
  Map<TopicPartition, Long> run(TidemarkClient client, String topic, long maxRecords, Sink sink)
      throws CommandException, IOException {
    int partitions = client.partitionCount(topic);
    for (Token token : tokens) {
      if (token.partition() >= partitions) {
        throw CommandException.failed(
            "TOPIC_REPLACED: a token is for partition %d, which %s does not have; check the topic name"
                .formatted(token.partition(), topic));
      }
    }
    Map<TopicPartition, Long> positions = new HashMap<>();
    long remaining = maxRecords;
    for (int partition = 0; partition < partitions && remaining > 0; partition++) {
      TopicPartition one = new TopicPartition(topic, partition);
      LongFunction<ReadResult> pages =
          offset -> {
            ReadResult page = client.read(one, offset, consistency(one));
            positions.put(one, page.nextOffset());
            return page;
          };
      remaining -= read(one, pages, remaining, sink);
      if (remaining == 0) {
        positions.remove(one);
      }
    }
    return positions;
  }

  /** Prints one partition, and returns the number of records. */
  static long read(
      TopicPartition partition, LongFunction<ReadResult> pages, long maxRecords, Sink sink)
      throws IOException {
    ReadResult first = pages.apply(TidemarkClient.EARLIEST);
    ReadResult page = first;
    long end = first.highWatermark();
    long printed = 0;
    while (true) {
      for (ConsumerRecord<byte[], byte[]> record : page.records()) {
        if (printed == maxRecords) {
          System.err.printf(
              "%s: stopped at position %d, below the high watermark %d%n",
              partition, record.offset(), page.highWatermark());
          return printed;
        }
        sink.accept(record);
        printed++;
      }
      if (!page.hasMore() || page.nextOffset() >= end) {
        break;
      }
      long offset = page.nextOffset();
      page = pages.apply(offset);
      if (page.nextOffset() - offset > page.records().size()) {
        // This page has gaps. Compaction may have removed a record whose replacement lies beyond
        // the planned end, so extend the read to the current high watermark.
        end = Math.max(end, page.highWatermark());
      }
    }
    Optional<Duration> staleness = (page.hasMore() ? first : page).staleness();
    System.err.printf(
        "%s: position %d, staleness %s, token %s%n",
        partition,
        page.nextOffset(),
        staleness.map(age -> age.plusNanos(999_999).toMillis() + " ms").orElse("unknown"),
        page.token());
    return printed;
  }

  private Consistency consistency(TopicPartition partition) {
    if (maxStaleness != null) {
      return Consistency.bounded(maxStaleness);
    }
    return "linearizable".equals(level)
        ? Consistency.linearizable()
        : Consistency.session(
            tokens.stream().filter(token -> token.partition() == partition.partition()).toList());
  }
}
