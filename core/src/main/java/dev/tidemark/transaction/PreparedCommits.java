package dev.tidemark.transaction;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionState;

/**
 * Replays a partition of {@code __transaction_state} outside its coordinator, to find the
 * transactions that have committed although some of their markers may be missing.
 */
public final class PreparedCommits {
  private final Map<String, TransactionRecord> byId = new LinkedHashMap<>();

  /** Takes the partition's next batch. */
  public void replay(ByteBuffer batch) {
    TransactionLogFormat.read(
        batch.duplicate(),
        (id, record) -> {
          if (record != null && record.state() == TransactionState.PREPARE_COMMIT) {
            byId.put(id, record);
          } else {
            byId.remove(id);
          }
        });
  }

  /** Adds the producer id of each such transaction to all of its partitions. */
  public void addTo(Map<TopicPartition, List<Long>> producers) {
    for (TransactionRecord record : byId.values()) {
      for (TopicPartition partition : record.partitions()) {
        producers.computeIfAbsent(partition, any -> new ArrayList<>()).add(record.producer().id());
      }
    }
  }
}
