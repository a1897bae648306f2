package dev.tidemark.api;

import dev.tidemark.acl.Permissions;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The authorized operations of a client, as a bit field (KIP-430). Without an authorizer, every
 * operation that applies to the resource type is allowed.
 */
public final class AuthorizedOperations {
  /** The value returned when the request did not ask for the authorized operations. */
  public static final int OMITTED = Integer.MIN_VALUE;

  private static final int TOPIC =
      bits(
          List.of(
              AclOperation.READ,
              AclOperation.WRITE,
              AclOperation.CREATE,
              AclOperation.DESCRIBE,
              AclOperation.DELETE,
              AclOperation.ALTER,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS));

  private static final int CLUSTER =
      bits(
          List.of(
              AclOperation.CREATE,
              AclOperation.CLUSTER_ACTION,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS,
              AclOperation.IDEMPOTENT_WRITE,
              AclOperation.ALTER,
              AclOperation.DESCRIBE));

  private static final int GROUP =
      bits(
          List.of(
              AclOperation.READ,
              AclOperation.DESCRIBE,
              AclOperation.DELETE,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS));

  private AuthorizedOperations() {}

  public static int topic(boolean requested) {
    return requested ? TOPIC : OMITTED;
  }

  public static int cluster(boolean requested) {
    return requested ? CLUSTER : OMITTED;
  }

  public static int group(boolean requested) {
    return requested ? GROUP : OMITTED;
  }

  /** Clears the bits of the operations that the caller may not perform on a resource. */
  public static int granted(int operations, Permissions caller, ResourceType type, String name) {
    if (operations == OMITTED) {
      return OMITTED;
    }
    int granted = 0;
    for (AclOperation operation : AclOperation.values()) {
      int bit = 1 << operation.code();
      if ((operations & bit) != 0 && caller.has(operation, type, name)) {
        granted |= bit;
      }
    }
    return granted;
  }

  /** Applies {@link #granted} to a topic of a Metadata response, and returns the topic. */
  public static MetadataResponseTopic grant(MetadataResponseTopic topic, Permissions caller) {
    return topic.setTopicAuthorizedOperations(
        granted(topic.topicAuthorizedOperations(), caller, ResourceType.TOPIC, topic.name()));
  }

  private static int bits(List<AclOperation> operations) {
    int bits = 0;
    for (AclOperation operation : operations) {
      bits |= 1 << operation.code();
    }
    return bits;
  }
}
