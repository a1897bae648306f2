package dev.tidemark.acl;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;

/**
 * What the sender of one request may do. Every check uses the newest ACLs, and throws {@code
 * AuthorizerNotReadyException} for all but super users until they are loaded.
 */
public interface Permissions {
  /** Checks an operation that the caller asked for; a denial is logged. */
  boolean allows(AclOperation operation, ResourceType type, String name);

  /** Checks without logging: for filtering a listing, or if another permission would do too. */
  boolean has(AclOperation operation, ResourceType type, String name);

  /** Whether the operation is allowed on at least one topic; a denial is logged. */
  boolean allowsOnSomeTopic(AclOperation operation);

  /** The topics as of the ACLs. Requests may name a topic by id, ACLs only by name. */
  TopicsImage topics();

  /**
   * From now on, a repeated check gets the decision that it got first, at the cost of one lookup. A
   * request with many checks can thus make them ahead, over several events.
   */
  void rememberDecisions();

  default boolean allowsOnCluster(AclOperation operation) {
    return allows(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  default boolean hasOnCluster(AclOperation operation) {
    return has(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  /** Returns NONE, or Kafka's error for a denied operation on that type of resource. */
  default Errors check(AclOperation operation, ResourceType type, String name) {
    if (allows(operation, type, name)) {
      return Errors.NONE;
    }
    return switch (type) {
      case TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
      case TRANSACTIONAL_ID -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
    };
  }

  /**
   * Checks a topic that is named by id. An unknown id is an error here, and not left to the
   * handler: the topic could appear while the request waits, and would then be used unchecked.
   */
  default Errors checkTopic(AclOperation operation, Uuid topicId) {
    TopicImage topic = topics().getTopic(topicId);
    return topic == null
        ? Errors.UNKNOWN_TOPIC_ID
        : check(operation, ResourceType.TOPIC, topic.name());
  }
}
