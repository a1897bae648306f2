package dev.tidemark.testkit.engine;

import dev.tidemark.node.NodeInsight;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/**
 * Resolves topic ids to names, since newer request versions carry only ids. Used on the data shard.
 */
@FunctionalInterface
interface TopicNames {
  /** Used until the first interception is set. */
  TopicNames NONE = id -> "";

  /** Returns the name, or an empty string for an unknown topic. */
  String of(Uuid id);

  /** Returns the name for a message that has either a name or an id. */
  default String of(@Nullable String name, Uuid id) {
    return name == null || name.isEmpty() ? of(id) : name;
  }

  /** Resolves ids in the node's current metadata image. */
  static TopicNames knownTo(NodeInsight insight) {
    return id -> {
      TopicImage topic = insight.applied().topics().getTopic(id);
      return topic == null ? "" : topic.name();
    };
  }
}
