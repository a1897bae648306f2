package dev.tidemark.acl;

import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;

/**
 * The permissions of one request's sender. Every check uses the latest ACLs. Until they are loaded,
 * checks throw {@code AuthorizerNotReadyException} except for super users.
 */
public interface Permissions {
  KafkaPrincipal principal();

  /** Checks an operation that the caller requested; a denial is logged. */
  boolean allows(AclOperation operation, ResourceType type, String name);

  /**
   * Checks without logging: for filtering a listing, or if another permission would also suffice.
   */
  boolean has(AclOperation operation, ResourceType type, String name);

  /** Whether the operation is allowed on at least one topic; a denial is logged. */
  boolean allowsOnSomeTopic(AclOperation operation);

  /**
   * The topics in the metadata image, to resolve ids: requests may use them, but ACLs use only
   * names.
   */
  TopicsImage topics();

  /** The configs that are set on a topic; empty if it does not exist. */
  Map<String, String> topicConfigs(String topic);

  /**
   * Remembers each decision from now on, so that repeating a check returns the same result for the
   * cost of one lookup. A request with many checks can thus run them in advance, over several
   * events.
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

  /**
   * Checks a topic that is named by name. An unknown topic is an error here, as an unknown id is.
   */
  default Errors checkTopic(AclOperation operation, String name) {
    Errors error = check(operation, ResourceType.TOPIC, name);
    return error == Errors.NONE && topics().getTopic(name) == null
        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
        : error;
  }
}
