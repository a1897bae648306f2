package dev.tidemark.cli.link;

import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a promotion means for one partition. The component names are JSON fields, and a number is
 * null if it is unknown.
 *
 * @param endOffset below it, the records are the source's
 * @param lostOffsets at least this many were committed at the source and are missing here
 * @param completeUntilMsAgo nothing is missing that the source had committed this long before
 * @param abortedProducers the ids of the producers whose open transactions are aborted
 */
record PromotedPartition(
    String topic,
    int partition,
    @Nullable Long endOffset,
    @Nullable Long lostOffsets,
    @Nullable Long completeUntilMsAgo,
    List<Long> abortedProducers) {

  static void print(List<PromotedPartition> partitions) {
    TextTable table =
        new TextTable(
            "TOPIC", "PARTITION", "END", "LOST OFFSETS", "COMPLETE UP TO", "ABORTED PRODUCER IDS");
    for (PromotedPartition one : partitions) {
      table.add(
          one.topic,
          one.partition,
          one.endOffset,
          one.lostOffsets == null ? "unknown" : "at least " + one.lostOffsets,
          one.completeUntilMsAgo == null
              ? "unknown"
              : Phrases.number(Math.ceil(one.completeUntilMsAgo / 100.0) / 10) + " s ago",
          one.abortedProducers.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }
    table.print();
  }
}
