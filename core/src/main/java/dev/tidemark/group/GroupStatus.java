package dev.tidemark.group;

import java.util.List;

/**
 * A consumer group's state and committed offsets.
 *
 * @param state Kafka's name for it, such as {@code Stable}
 */
public record GroupStatus(String groupId, String state, List<Offset> offsets) {
  /** A committed offset: the next one that the group reads. */
  public record Offset(String topic, int partition, long offset, long shareLag) {
    /** A committed offset. Only a share group's start offset comes with a lag. */
    public Offset(String topic, int partition, long offset) {
      this(topic, partition, offset, -1);
    }
  }
}
