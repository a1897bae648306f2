package dev.tidemark.membership;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Finds the metadata changes that a broker should acknowledge at once, such as lost leaderships.
 */
public final class Leaderships {
  private Leaderships() {}

  /**
   * Whether the controller may be waiting for this broker to acknowledge the change: the broker has
   * lost a leadership, a controlled shutdown is in progress, or a topic whose name may be reused
   * was deleted.
   */
  static boolean isAwaited(MetadataDelta delta, MetadataImage image, int brokerId) {
    if (delta.topicsDelta() == null) {
      return false;
    }
    return isAnyStopping(image)
        || !delta.topicsDelta().deletedTopicIds().isEmpty()
        || isAnyLost(delta, brokerId);
  }

  /** Whether the change removes this broker as the leader of some partition. */
  public static boolean isAnyLost(MetadataDelta delta, int brokerId) {
    return delta.topicsDelta() != null
        && delta.topicsDelta().changedTopics().values().stream()
            .anyMatch(topic -> takesFrom(topic, brokerId));
  }

  /**
   * Whether some broker is in a controlled shutdown, which waits for all others to apply its leader
   * changes.
   */
  static boolean isAnyStopping(MetadataImage image) {
    return image.cluster().brokers().values().stream().anyMatch(Leaderships::isStopping);
  }

  private static boolean isStopping(BrokerRegistration broker) {
    return broker.inControlledShutdown() && !broker.fenced();
  }

  private static boolean takesFrom(TopicDelta topic, int brokerId) {
    TopicImage before = topic.image();
    return topic.partitionChanges().entrySet().stream()
        .anyMatch(change ->
            change.getValue().leader != brokerId
                && leads(before.partitions().get(change.getKey()), brokerId));
  }

  private static boolean leads(@Nullable PartitionRegistration partition, int brokerId) {
    return partition != null && partition.leader == brokerId;
  }
}
