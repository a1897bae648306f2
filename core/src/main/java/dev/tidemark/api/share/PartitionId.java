package dev.tidemark.api.share;

import dev.tidemark.acl.Permissions;
import java.util.Comparator;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** A partition as a request names it. Comparable, so that colliding hashes keep a map fast. */
record PartitionId(Uuid topicId, int partition) implements Comparable<PartitionId> {
  private static final Comparator<PartitionId> ORDER =
      Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition);

  static PartitionId of(TopicIdPartition named) {
    return new PartitionId(named.topicId(), named.partition());
  }

  /** Adds the topic's name; null if the topic is unknown. */
  @Nullable TopicIdPartition in(MetadataImage image) {
    TopicImage topic = image.topics().getTopic(topicId);
    return topic == null ? null : new TopicIdPartition(topicId, partition, topic.name());
  }

  /** Why the caller, who is null without an authorizer, cannot read the partition; or NONE. */
  Errors check(MetadataImage image, @Nullable Permissions caller) {
    TopicImage topic = image.topics().getTopic(topicId);
    if (topic == null) {
      return Errors.UNKNOWN_TOPIC_ID;
    }
    if (caller != null && !caller.allows(AclOperation.READ, ResourceType.TOPIC, topic.name())) {
      return Errors.TOPIC_AUTHORIZATION_FAILED;
    }
    return topic.partitions().containsKey(partition)
        ? Errors.NONE
        : Errors.UNKNOWN_TOPIC_OR_PARTITION;
  }

  @Override
  public int compareTo(PartitionId other) {
    return ORDER.compare(this, other);
  }
}
