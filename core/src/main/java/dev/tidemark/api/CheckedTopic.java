package dev.tidemark.api;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;

/**
 * Ties a topic in a Produce request to the one whose ACLs were checked. The handler must reject a
 * topic that has been created or recreated since, because its ACLs may be new too. An unknown topic
 * stays in the request because the handler must see the rejected batches to keep later batches from
 * overtaking them (decision 0018).
 *
 * <p>A Produce version has either names or ids, so the result of the check goes in the unused
 * field.
 */
public final class CheckedTopic {
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;

  /** An illegal topic name. */
  private static final String UNKNOWN_NAME = "?";

  /** An id that no topic has. */
  private static final Uuid UNKNOWN_ID = new Uuid(0, -1);

  private CheckedTopic() {}

  /** Whether this version of Produce has topic ids instead of names. */
  public static boolean usesIds(short version) {
    return version >= FIRST_VERSION_WITH_TOPIC_ID;
  }

  /**
   * Changes the topic's hash code, so its collection must not be searched or changed afterwards.
   */
  public static void mark(TopicProduceData topic, short version, TopicsImage checked) {
    if (!usesIds(version)) {
      TopicImage known = checked.getTopic(topic.name());
      topic.setTopicId(known == null ? UNKNOWN_ID : known.id());
    } else if (checked.getTopic(topic.topicId()) == null) {
      topic.setName(UNKNOWN_NAME);
    }
  }

  /** Whether the topic did not exist at the check. */
  public static boolean wasUnknown(TopicProduceData topic, short version) {
    return usesIds(version)
        ? UNKNOWN_NAME.equals(topic.name())
        : UNKNOWN_ID.equals(topic.topicId());
  }
}
