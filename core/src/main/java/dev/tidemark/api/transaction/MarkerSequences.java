package dev.tidemark.api.transaction;

import dev.tidemark.protocol.field.MarkerFields;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Recognizes a coordinator's WriteTxnMarkers request that arrives after its own retry. Requests for
 * different partitions use different connections and may overtake each other, so the order is kept
 * per partition.
 */
final class MarkerSequences {
  static final int MAX_PARTITIONS = 2_000;

  private final Map<TopicPartition, Long> latest = new LinkedHashMap<>(); // least recent first
  private long brokerEpoch = -1;

  /** Stands in for the sequences of the partitions that no longer fit. */
  private long highestForgotten = -1;

  /** Returns false if one of the partitions may have had this request or a later one. */
  boolean admit(MarkerFields.Sender sender, List<TopicPartition> partitions) {
    if (sender.brokerEpoch() != brokerEpoch) {
      brokerEpoch = sender.brokerEpoch();
      highestForgotten = -1;
      latest.clear();
    }
    if (partitions.stream()
        .anyMatch(one -> latest.getOrDefault(one, highestForgotten) >= sender.sequence())) {
      return false;
    }
    for (TopicPartition one : partitions) {
      latest.remove(one);
      latest.put(one, sender.sequence());
    }
    for (Iterator<Long> oldest = latest.values().iterator(); latest.size() > MAX_PARTITIONS; ) {
      highestForgotten = Math.max(highestForgotten, oldest.next());
      oldest.remove();
    }
    return true;
  }
}
