package dev.tidemark.controller.election;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** Iterates over the partitions that a metadata delta changes. */
public final class PartitionDeltas {
  private PartitionDeltas() {}

  /** Receives one changed partition. */
  public interface Visitor {
    /**
     * Called for a created, changed or deleted partition.
     *
     * @param before null for a new partition
     * @param after null for a partition of a deleted topic
     */
    void visit(
        PartitionKey key,
        @Nullable PartitionRegistration before,
        @Nullable PartitionRegistration after);
  }

  /** Visits deleted partitions first, then those that are new or changed. */
  public static void forEach(MetadataDelta delta, Visitor visitor) {
    if (delta.topicsDelta() == null) {
      return;
    }
    for (Uuid id : delta.topicsDelta().deletedTopicIds()) {
      TopicImage topic = delta.topicsDelta().image().getTopic(id);
      if (topic != null) {
        topic
            .partitions()
            .forEach((index, before) -> visitor.visit(new PartitionKey(id, index), before, null));
      }
    }
    // Not the topic delta's own image: in a snapshot, that is empty although the topic exists.
    for (TopicDelta topic : delta.topicsDelta().changedTopics().values()) {
      topic
          .partitionChanges()
          .forEach((index, after) ->
              visitor.visit(
                  new PartitionKey(topic.id(), index),
                  delta.topicsDelta().image().getPartition(topic.id(), index),
                  after));
    }
  }
}
