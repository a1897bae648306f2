package dev.tidemark.api;

import dev.tidemark.partition.ProduceBatch;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;

/**
 * Marks a topic in a Produce request that did not exist when the ACLs were checked. The handler
 * must reject the topic even if it has been created since, because its ACLs may be new too. The
 * topic stays in the request because the handler must see the rejected batches to keep later
 * batches from overtaking them (decision 0018).
 *
 * <p>A Produce version has either names or ids, so the marker goes in the unused field.
 */
public final class UnknownTopic {
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;

  /** An illegal topic name. */
  private static final String NAME = "?";

  private UnknownTopic() {}

  /** Whether this version of Produce has topic ids instead of names. */
  public static boolean usesIds(short version) {
    return version >= FIRST_VERSION_WITH_TOPIC_ID;
  }

  /**
   * Changes the topic's hash code, so its collection must not be searched or changed afterwards.
   */
  public static void mark(TopicProduceData topic, short version) {
    if (usesIds(version)) {
      topic.setName(NAME);
    } else {
      topic.setTopicId(ProduceBatch.UNKNOWN_NAME);
    }
  }

  /** Whether a topic that is named by id is marked. */
  public static boolean hasUnknownId(TopicProduceData topic) {
    return NAME.equals(topic.name());
  }
}
