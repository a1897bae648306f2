package dev.tidemark.matrix;

import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Identifies a record within its topic. */
record Entry(int partition, long offset, String key) {
  static Entry of(ConsumerRecord<String, String> record) {
    return new Entry(record.partition(), record.offset(), record.key());
  }

  /** A transaction marker's key starts with its version, 0. */
  boolean isMarker() {
    return key.startsWith("\0");
  }

  boolean isBelow(Map<TopicPartition, Long> offsets, String topic) {
    return offset < offsets.getOrDefault(new TopicPartition(topic, partition), 0L);
  }
}
