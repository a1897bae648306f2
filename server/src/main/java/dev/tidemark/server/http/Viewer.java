package dev.tidemark.server.http;

import dev.tidemark.acl.Permissions;
import dev.tidemark.config.AuthorizerConfigs;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The permissions of the user who requests a page. Other brokers are called with this node's
 * credentials, so each page checks here what the equivalent Kafka request needs. Calls block.
 */
public record Viewer(LocalBroker local, HttpCall call) {
  private static final int CHECKS_PER_EVENT = 200;
  private static final int TIMEOUT_MS = 2_000;

  public boolean may(AclOperation operation, ResourceType type, String name) {
    return !allowed(operation, type, List.of(name)).isEmpty();
  }

  /** Whether the user has Describe on the cluster, which reveals every topic's and group's name. */
  public boolean mayDescribeCluster() {
    return may(AclOperation.DESCRIBE, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  /** Returns those names on which the user may perform the operation. */
  public Set<String> allowed(AclOperation operation, ResourceType type, Collection<String> names) {
    if (!AuthorizerConfigs.isEnabled(local.config())) {
      return new HashSet<>(names);
    }
    Set<String> allowed = new HashSet<>();
    List<String> all = List.copyOf(names);
    for (int from = 0; from < all.size(); from += CHECKS_PER_EVENT) {
      List<String> some = all.subList(from, Math.min(all.size(), from + CHECKS_PER_EVENT));
      allowed.addAll(
          local
              .<List<String>>call(
                  TIMEOUT_MS,
                  (broker, result) -> {
                    Permissions user = Objects.requireNonNull(call.permissionsAt(broker));
                    result.complete(
                        some.stream().filter(name -> user.has(operation, type, name)).toList());
                  })
              .join());
    }
    return allowed;
  }

  /** Throws a 403 error, and logs the denial, unless the user has the permission. */
  public void require(AclOperation operation, ResourceType type, String name) {
    local
        .<Boolean>call(
            TIMEOUT_MS,
            (broker, result) -> {
              Permissions user = call.permissionsAt(broker);
              if (user != null) {
                RouteRule.require(user, operation, type, name);
              }
              result.complete(true);
            })
        .join();
  }
}
