package dev.tidemark.testkit.engine;

import dev.tidemark.node.NodeInsight;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** Tells topics' names, since newer versions of requests have only ids. Used on the data shard. */
@FunctionalInterface
interface TopicNames {
  /** Before a node was asked for them. */
  TopicNames NONE = id -> "";

  /** Empty for a topic that the node does not know. */
  String of(Uuid id);

  /** For a message that has one of the two. */
  default String of(@Nullable String told, Uuid id) {
    return told == null || told.isEmpty() ? of(id) : told;
  }

  /** As a node knows them whenever it is asked. */
  static TopicNames knownTo(NodeInsight insight) {
    return id -> {
      TopicImage topic = insight.applied().topics().getTopic(id);
      return topic == null ? "" : topic.name();
    };
  }
}
