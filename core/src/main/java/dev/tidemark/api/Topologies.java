package dev.tidemark.api;

import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.protocol.ErrorText;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.jspecify.annotations.Nullable;

/** Checks of the topologies that members of Streams groups send. */
public final class Topologies {
  private static final int MAX_QUOTED_CHARS = 300;

  private Topologies() {}

  /** The topics that a topology reads, writes or keeps its state in. */
  public static List<String> topicsOf(Topology topology) {
    return topology.subtopologies().stream()
        .flatMap(one ->
            Stream.of(
                one.sourceTopics().stream(),
                one.repartitionSinkTopics().stream(),
                createdBy(one).map(TopicInfo::name)))
        .flatMap(names -> names)
        .distinct()
        .toList();
  }

  private static Stream<TopicInfo> createdBy(Subtopology one) {
    return Stream.concat(
        one.repartitionSourceTopics().stream(), one.stateChangelogTopics().stream());
  }

  /** Why a topology is invalid, or null. The coordinator makes further checks. */
  public static @Nullable String problemWith(Topology topology) {
    for (String topic : topicsOf(topology)) {
      if (Topic.isInternal(topic)) {
        return "Use of Kafka internal topics %s in a Kafka Streams topology is prohibited."
            .formatted(topic);
      }
      if (!Topic.isValid(topic)) {
        return "Topic names %s are not valid topic names."
            .formatted(ErrorText.shorten(topic, MAX_QUOTED_CHARS));
      }
    }
    Set<String> ids = new HashSet<>();
    for (Subtopology one : topology.subtopologies()) {
      if (!ids.add(one.subtopologyId())) {
        return "Two subtopologies have the same id.";
      }
      if (createdBy(one)
          .anyMatch(topic ->
              topic.partitions() < 0
                  || topic.topicConfigs().stream().map(config -> config.key()).distinct().count()
                      < topic.topicConfigs().size())) {
        return "An internal topic has a negative partition count, or the same config twice.";
      }
      // Creating such a topic takes more than the permission to create a topic.
      if (createdBy(one)
          .flatMap(topic -> topic.topicConfigs().stream())
          .anyMatch(config -> TidemarkTopicKeys.isGuarded(config.key()))) {
        return "An internal topic cannot be part of a link or a restore.";
      }
      for (CopartitionGroup group : one.copartitionGroups()) {
        if (!areIndexes(group.sourceTopics(), one.sourceTopics())
            || !areIndexes(group.repartitionSourceTopics(), one.repartitionSourceTopics())) {
          return "A copartition group refers to a topic that its subtopology does not have.";
        }
      }
    }
    return null;
  }

  private static boolean areIndexes(List<Short> indexes, List<?> list) {
    return indexes.stream().allMatch(index -> index >= 0 && index < list.size());
  }
}
