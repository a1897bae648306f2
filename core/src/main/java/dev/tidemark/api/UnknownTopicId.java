package dev.tidemark.api;

import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;

/**
 * Marks a topic in a Produce request whose id was unknown when the ACLs were checked. The handler
 * must reject the topic even if it has been created since. The topic stays in the request because
 * the handler must see the rejected batches to keep later batches from overtaking them (decision
 * 0018).
 */
public final class UnknownTopicId {
  /**
   * The marker: an illegal topic name. Produce versions with topic ids do not use the name field.
   */
  private static final String NAME = "?";

  private UnknownTopicId() {}

  public static void mark(TopicProduceData topic) {
    topic.setName(NAME);
  }

  public static boolean isMarked(TopicProduceData topic) {
    return NAME.equals(topic.name());
  }
}
