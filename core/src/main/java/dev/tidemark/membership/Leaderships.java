package dev.tidemark.membership;

import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** What a change of metadata takes from a broker that led. */
public final class Leaderships {
  private Leaderships() {}

  /**
   * True when somebody waits for this broker to say that it has applied the change: it has given up
   * a leadership, another broker that stops has, or a topic is deleted whose name may be reused.
   */
  static boolean isAwaited(MetadataDelta delta, MetadataImage image, int brokerId) {
    if (delta.topicsDelta() == null) {
      return false;
    }
    return isAnyStopping(image)
        || !delta.topicsDelta().deletedTopicIds().isEmpty()
        || isAnyLost(delta, brokerId);
  }

  /** True if the change takes the leadership of a partition from this broker. */
  public static boolean isAnyLost(MetadataDelta delta, int brokerId) {
    return delta.topicsDelta() != null
        && delta.topicsDelta().changedTopics().values().stream()
            .anyMatch(topic -> takesFrom(topic, brokerId));
  }

  /** True while a broker wants to stop, for which all others must know that it leads nothing. */
  static boolean isAnyStopping(MetadataImage image) {
    return image.cluster().brokers().values().stream().anyMatch(Leaderships::isStopping);
  }

  private static boolean isStopping(BrokerRegistration broker) {
    return broker.inControlledShutdown() && !broker.fenced();
  }

  private static boolean takesFrom(TopicDelta topic, int brokerId) {
    TopicImage before = topic.image();
    return topic.partitionChanges().entrySet().stream()
        .anyMatch(
            change ->
                change.getValue().leader != brokerId
                    && leads(before.partitions().get(change.getKey()), brokerId));
  }

  private static boolean leads(@Nullable PartitionRegistration partition, int brokerId) {
    return partition != null && partition.leader == brokerId;
  }
}
