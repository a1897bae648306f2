package dev.tidemark.api;

import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;

/**
 * Marks a topic in a Produce request whose id was unknown when the ACLs were checked. The handler
 * must reject the topic even if it has been created since, but must still see its batches, so that
 * later ones cannot overtake them (decision 0018).
 */
public final class UnknownTopicId {
  /** Versions with topic ids do not use the name, and no topic can have this one. */
  private static final String NAME = "?";

  private UnknownTopicId() {}

  public static void mark(TopicProduceData topic) {
    topic.setName(NAME);
  }

  public static boolean isMarked(TopicProduceData topic) {
    return NAME.equals(topic.name());
  }
}
