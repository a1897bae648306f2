package dev.tidemark.log.common;

import org.apache.kafka.common.Uuid;

/** Identifies a log's partition. The topic id distinguishes topics with the same name (KIP-516). */
public record LogId(String topic, int partition, Uuid topicId) {
  /** The name of the partition directory, for example {@code orders-3}. */
  public String dirName() {
    return topic + "-" + partition;
  }

  @Override
  public String toString() {
    return dirName();
  }
}
