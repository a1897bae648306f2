package dev.tidemark.network;

import dev.tidemark.acl.Permissions;
import java.util.Collection;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/**
 * The permissions that an API requires of its caller. On a node with an authorizer, the rule checks
 * each request after any wait for a lease, and before the request is forwarded or reaches its
 * handler.
 */
public interface AccessRule {
  /** Admits every caller. For the APIs that a client uses before it has authenticated. */
  AccessRule OPEN = new Open();

  /**
   * Returns whether the handler should run; if not, the rule has already responded. A rule may
   * remove denied resources from the request, and report them through {@link
   * Request#beforeResponse}.
   */
  boolean admit(Request request, Permissions caller);

  /** A rule that may have to check too many topics for a single event. */
  interface OnManyTopics extends AccessRule {
    /**
     * Returns the topics on which the rule may check {@code Describe}, for a request where slicing
     * does not bound their number. If there are many, they are checked in advance in {@link Steps},
     * which makes {@link #admit} faster but does not change its result.
     */
    Collection<String> topicsToDescribe(Request request, Permissions caller);
  }

  /** Fails the request with CLUSTER_AUTHORIZATION_FAILED unless the operation is allowed. */
  static AccessRule cluster(AclOperation operation) {
    return new OnCluster(operation);
  }

  /** See {@link #OPEN}. */
  record Open() implements AccessRule {
    @Override
    public boolean admit(Request request, Permissions caller) {
      return true;
    }
  }

  /** See {@link #cluster}. */
  record OnCluster(AclOperation operation) implements AccessRule {
    @Override
    public boolean admit(Request request, Permissions caller) {
      boolean allowed = caller.allowsOnCluster(operation);
      if (!allowed) {
        request.fail(
            Errors.CLUSTER_AUTHORIZATION_FAILED.exception(
                "%s needs %s permission on the cluster.".formatted(request.api().name, operation)));
      }
      return allowed;
    }
  }
}
