package dev.tidemark.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/** The replication factors to which topics grow by themselves. */
public final class ReplicaTargets {
  /** The topic of the client library's fences. */
  public static final String FENCES_TOPIC = "_tidemark_fences";

  private static final Map<String, String> INTERNAL_KEYS = new TreeMap<>();

  static {
    INTERNAL_KEYS.put(Topic.GROUP_METADATA_TOPIC_NAME, "offsets.topic.replication.factor");
    INTERNAL_KEYS.put(
        Topic.TRANSACTION_STATE_TOPIC_NAME, "transaction.state.log.replication.factor");
    INTERNAL_KEYS.put(
        Topic.SHARE_GROUP_STATE_TOPIC_NAME, "share.coordinator.state.topic.replication.factor");
  }

  private ReplicaTargets() {}

  /** The default replication factor of a topic, given the values that server.properties sets. */
  public static int of(String topic, Map<String, String> properties) {
    String configured =
        topic.equals(FENCES_TOPIC) || topic.equals(SchemasTopic.NAME)
            ? null
            : properties.get(INTERNAL_KEYS.getOrDefault(topic, "default.replication.factor"));
    return configured == null
        ? DefaultReplicationFactor.PREFERRED
        : Integer.parseInt(configured.strip());
  }

  /** The targets of the coordinators' topics, whether or not those exist. */
  public static Map<String, Integer> ofInternalTopics(Map<String, String> properties) {
    Map<String, Integer> targets = new TreeMap<>();
    INTERNAL_KEYS.keySet().forEach(topic -> targets.put(topic, of(topic, properties)));
    return targets;
  }

  /** The replication factor to which a topic grows by itself; empty if it does not. */
  private static OptionalInt of(
      MetadataImage image, TopicImage topic, Map<String, String> properties) {
    int mark = DefaultReplicaMarks.of(image, topic.id());
    boolean grows = mark != DefaultReplicaMarks.NONE;
    if (INTERNAL_KEYS.containsKey(topic.name())) {
      grows = HealingConfig.growsInternalTopics(image, properties).orElse(grows);
    }
    return grows
        ? OptionalInt.of(mark > 0 ? mark : of(topic.name(), properties))
        : OptionalInt.empty();
  }

  /** What DescribeConfigs reports as {@link DefaultReplicaMarks#TARGET}. */
  public static OptionalInt described(
      MetadataImage image, TopicImage topic, Map<String, String> properties) {
    return ClusterFeatures.hasCurrentFormat(image)
        ? of(image, topic, properties)
        : OptionalInt.empty();
  }

  /**
   * The topics that are to grow, and for which there are enough brokers, with their targets. A
   * topic is listed until its moves have ended, since they may be canceled.
   */
  public static Map<String, Integer> unmet(MetadataImage image, Map<String, String> properties) {
    List<TopicImage> topics = new ArrayList<>(DefaultReplicaMarks.topics(image));
    INTERNAL_KEYS.keySet().stream()
        .map(name -> image.topics().getTopic(name))
        .filter(Objects::nonNull)
        .forEach(topics::add);
    // A topic that awaits five replicas must not keep a single one in a cluster of three.
    int reachable =
        Math.max(DefaultReplicationFactor.PREFERRED, MoveKeys.brokersInUse(image).size());
    Map<String, Integer> targets = new TreeMap<>();
    for (TopicImage topic : topics) {
      int wanted = of(image, topic, properties).orElse(0);
      int target =
          DefaultReplicaMarks.of(image, topic.id()) > 0 ? Math.min(wanted, reachable) : wanted;
      if (target <= image.cluster().brokers().size()
          && topic.partitions().values().stream()
              .anyMatch(one -> one.replicas.length - one.addingReplicas.length < target)) {
        targets.put(topic.name(), target);
      }
    }
    return targets;
  }
}
