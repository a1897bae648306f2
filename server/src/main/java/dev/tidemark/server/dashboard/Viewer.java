package dev.tidemark.server.dashboard;

import dev.tidemark.acl.Permissions;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.RouteRule;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The permissions of the user who requests a page. Other brokers are called with this node's
 * credentials, so each page checks here what the equivalent Kafka request needs. Calls block.
 */
record Viewer(LocalBroker local, HttpCall call) {
  private static final int CHECKS_PER_EVENT = 200;

  boolean may(AclOperation operation, ResourceType type, String name) {
    return !allowed(operation, type, List.of(name)).isEmpty();
  }

  /** Returns those names on which the user may perform the operation. */
  Set<String> allowed(AclOperation operation, ResourceType type, Collection<String> names) {
    if (!AuthorizerConfigs.isEnabled(local.config())) {
      return new HashSet<>(names);
    }
    Set<String> allowed = new HashSet<>();
    for (List<String> some : Page.split(List.copyOf(names), CHECKS_PER_EVENT)) {
      allowed.addAll(
          local
              .<List<String>>call(
                  BrokerPoller.TIMEOUT_MS,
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
  void require(AclOperation operation, ResourceType type, String name) {
    local
        .<Boolean>call(
            BrokerPoller.TIMEOUT_MS,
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
