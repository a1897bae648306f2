package dev.tidemark.server.http;

import dev.tidemark.acl.Permissions;
import dev.tidemark.env.SuggestedCommand;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Locale;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * The permission that a route requires: the same one that the equivalent Kafka request requires.
 */
public final class RouteRule {
  /** Needs no credentials. For routes that reveal nothing about topics, groups or users. */
  public static final RouteRule PUBLIC =
      new RouteRule(AclOperation.UNKNOWN, ResourceType.UNKNOWN, parameters -> "");

  /** Needs credentials but no permission. The handler omits what the caller may not see. */
  public static final RouteRule FILTERED =
      new RouteRule(AclOperation.ANY, ResourceType.ANY, parameters -> "");

  private final AclOperation operation;
  private final ResourceType type;
  private final Function<Parameters, String> name;

  private RouteRule(AclOperation operation, ResourceType type, Function<Parameters, String> name) {
    this.operation = operation;
    this.type = type;
    this.name = name;
  }

  public static RouteRule cluster(AclOperation operation) {
    return new RouteRule(operation, ResourceType.CLUSTER, parameters -> Resource.CLUSTER_NAME);
  }

  public static RouteRule topic(AclOperation operation, Function<Parameters, String> name) {
    return new RouteRule(operation, ResourceType.TOPIC, name);
  }

  boolean isPublic() {
    return type == ResourceType.UNKNOWN;
  }

  /** Throws a 403 error unless the caller has the permission. */
  void check(Permissions caller, Parameters parameters) {
    if (type != ResourceType.ANY) {
      require(caller, operation, type, name.apply(parameters));
    }
  }

  /**
   * Like {@link #require}, for a topic permission that was checked before a wait. Logs only a
   * denial. {@code caller} is null without an authorizer.
   */
  public static void requireAgain(
      @Nullable Permissions caller, AclOperation operation, String topic) {
    if (caller != null && !caller.has(operation, ResourceType.TOPIC, topic)) {
      require(caller, operation, ResourceType.TOPIC, topic);
    }
  }

  /**
   * Throws a 403 error unless the caller has the given permission. For permissions that only the
   * handler can determine.
   */
  public static void require(
      Permissions caller, AclOperation operation, ResourceType type, String name) {
    Errors error = caller.check(operation, type, name);
    if (error != Errors.NONE) {
      boolean isCluster = type == ResourceType.CLUSTER;
      throw new HttpException(
          HttpResponseStatus.FORBIDDEN,
          error.name(),
          "%s needs %s permission on %s. To grant it: tidemark acl add --principal %s --operation %s %s"
              .formatted(
                  caller.principal(),
                  operation,
                  isCluster ? "the cluster" : option(type) + " " + name,
                  SuggestedCommand.quote(caller.principal().toString()),
                  option(operation),
                  isCluster
                      ? "--cluster"
                      : "--" + option(type) + "=" + SuggestedCommand.quote(name)));
    }
  }

  private static String option(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
