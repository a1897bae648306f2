package dev.tidemark.cli.records;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/**
 * Warns once that an export may hold aborted records. A consumer cannot tell them from others, but
 * each transaction ends with a marker, which leaves a gap in the offsets.
 */
final class AbortedRecordsWarning {
  private final Map<TopicPartition, Long> expected = new HashMap<>();
  private boolean isDue;

  AbortedRecordsWarning(boolean isExport) {
    isDue = isExport;
  }

  void check(ConsumerRecords<?, ?> records) {
    records
        .nextOffsets()
        .forEach((partition, next) -> {
          var read = records.records(partition);
          long first =
              expected.getOrDefault(
                  partition, read.isEmpty() ? next.offset() : read.get(0).offset());
          expected.put(partition, next.offset());
          if (isDue && next.offset() - first > read.size()) {
            isDue = false;
            System.err.printf(
                "Warning: if %s has transactions, the output includes aborted ones; add --isolation-level read_committed to leave them out.%n",
                partition.topic());
          }
        });
  }
}
