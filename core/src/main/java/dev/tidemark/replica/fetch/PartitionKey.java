package dev.tidemark.replica.fetch;

import dev.tidemark.log.common.LogId;
import org.apache.kafka.common.Uuid;

/** Identifies a partition in requests and responses. */
record PartitionKey(Uuid topicId, int partition) {
  static PartitionKey of(LogId id) {
    return new PartitionKey(id.topicId(), id.partition());
  }
}
