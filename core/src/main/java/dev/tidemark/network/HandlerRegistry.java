package dev.tidemark.network;

import dev.tidemark.acl.Authorization;
import dev.tidemark.acl.Permissions;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.RequestSlices;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Maps each API to its handler and access rule. ApiVersions advertises the registered APIs. */
public final class HandlerRegistry {
  private static final Pattern NODE_CLIENT_ID = Pattern.compile("raft-\\d+|broker-\\d+-[a-z]+");

  private final Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
  private final Map<ApiKeys, Short> maxVersions = new EnumMap<>(ApiKeys.class);
  private final SlicedRequest.HeldResponses held = new SlicedRequest.HeldResponses();
  private final LargeFrameQueue clientQueue = new LargeFrameQueue(LargeRequests.QUEUE);
  private final LargeFrameQueue nodeQueue = new LargeFrameQueue(LargeRequests.NODE_QUEUE);
  private final @Nullable Authorization authorization;

  /** {@code authorization} is null on a node without an authorizer, which evaluates no rule. */
  public HandlerRegistry(@Nullable Authorization authorization) {
    this.authorization = authorization;
  }

  /** Registers a handler for all stable versions of an API. */
  public HandlerRegistry add(ApiKeys api, AccessRule rule, RequestHandler handler) {
    return add(api, api.latestVersion(false), rule, handler);
  }

  /** Registers a handler for the versions up to {@code maxVersion}. */
  public HandlerRegistry add(
      ApiKeys api, short maxVersion, AccessRule rule, RequestHandler handler) {
    return put(api, maxVersion, guarded(rule, handler));
  }

  /**
   * Registers a handler for a request that may first have to wait. The metadata may change in the
   * meantime, so {@code wait} applies the access rule afterwards, by passing the request to a
   * {@link #guarded} handler.
   */
  public HandlerRegistry addWaiting(ApiKeys api, RequestHandler wait) {
    return put(api, api.latestVersion(false), wait);
  }

  private HandlerRegistry put(ApiKeys api, short maxVersion, RequestHandler handler) {
    RequestHandler limited =
        request -> {
          if (request.checkLimits()) {
            handler.handle(request);
          }
        };
    if (handlers.put(api, limited) != null) {
      throw new IllegalArgumentException(api + " already has a handler");
    }
    maxVersions.put(api, maxVersion);
    return this;
  }

  /**
   * Delegates the APIs that have no handler here to {@code primary}, which applies their access
   * rules. No handler may be added to {@code primary} afterwards.
   *
   * @param origin the shard of this registry
   * @param target the shard of {@code primary}
   */
  public void handOffOthers(HandlerRegistry primary, Shard origin, Shard target) {
    primary
        .handlers
        .keySet()
        .forEach(api -> handlers.putIfAbsent(api, primary.handoff(api, origin, target)));
    primary.maxVersions.forEach(maxVersions::putIfAbsent);
  }

  /** Returns a handler for {@code origin} that hands off to this registry on {@code target}. */
  public RequestHandler handoff(ApiKeys api, Shard origin, Shard target) {
    RequestHandler handler = Objects.requireNonNull(handlers.get(api), api.name);
    return request -> ShardHandoff.start(request, origin, target, handler);
  }

  /** Returns a handler that passes on the requests that {@code rule} admits. */
  public RequestHandler guarded(AccessRule rule, RequestHandler handler) {
    Authorization enforcing = authorization;
    return enforcing == null
        ? handler
        : request -> handleIfAdmitted(request, permissionsOf(request, enforcing), rule, handler);
  }

  private static void handleIfAdmitted(
      Request request, Permissions caller, AccessRule rule, RequestHandler handler) {
    Collection<String> topics =
        rule instanceof AccessRule.OnManyTopics many
            ? many.topicsToDescribe(request, caller)
            : List.of();
    if (topics.size() <= RequestSlices.MAX_ENTRIES) {
      if (rule.admit(request, caller)) {
        handler.handle(request);
      }
      return;
    }
    caller.rememberDecisions();
    Steps.forEach(
        request,
        List.copyOf(topics),
        topic -> caller.has(AclOperation.DESCRIBE, ResourceType.TOPIC, topic),
        () -> {
          if (rule.admit(request, caller)) {
            request.runOrDefer(topics.size(), () -> handler.handle(request));
          }
        });
  }

  /** Null without an authorizer. */
  public @Nullable Authorization authorization() {
    return authorization;
  }

  /** Returns the caller's permissions for a handler's own checks, or null without an authorizer. */
  public @Nullable Permissions permissionsOf(Request request) {
    return authorization == null ? null : permissionsOf(request, authorization);
  }

  private static Permissions permissionsOf(Request request, Authorization authorization) {
    ClientContext client = request.client();
    return authorization.of(client.principal(), client.address(), request.api().name);
  }

  /** Returns the API's handler, or null if this node does not support the API. */
  public @Nullable RequestHandler handler(ApiKeys api) {
    return handlers.get(api);
  }

  /** Passes a request to its handler on {@code shard}, one slice at a time if it is large. */
  void dispatch(Request request, RequestHandler handler, Shard shard) {
    RequestSlices slices = request.slices();
    if (slices == null) {
      handler.handle(request);
    } else {
      String queue = queueFor(request.client(), request.header().clientId()).queue();
      new SlicedRequest(request, slices, handler, shard, queue, held).dispatch();
    }
  }

  /**
   * Returns the queue for a client's large requests. Other nodes of the cluster get a separate
   * queue; they are recognized by their client id and, with an authorizer, by the ClusterAction
   * permission.
   */
  LargeFrameQueue queueFor(ClientContext client, @Nullable String clientId) {
    if (clientId == null || !NODE_CLIENT_ID.matcher(clientId).matches()) {
      return clientQueue;
    }
    try {
      return authorization == null
              || authorization
                  .of(client.principal(), client.address(), clientId)
                  .hasOnCluster(AclOperation.CLUSTER_ACTION)
          ? nodeQueue
          : clientQueue;
    } catch (AuthorizerNotReadyException e) {
      return clientQueue; // the request's access rule reports it
    }
  }

  public boolean supports(ApiKeys api, short version) {
    Short max = maxVersions.get(api);
    return max != null && version >= api.oldestVersion() && version <= max;
  }

  /** Returns the version ranges for ApiVersions, ordered by API key. */
  public ApiVersionCollection advertised() {
    ApiVersionCollection all = new ApiVersionCollection(handlers.size());
    for (ApiKeys api : handlers.keySet()) {
      Short max = maxVersions.get(api);
      if (max != null) {
        // Old librdkafka assumes no support for batches unless the Produce range starts at 0.
        short min =
            api == ApiKeys.PRODUCE
                ? ApiKeys.PRODUCE_API_VERSIONS_RESPONSE_MIN_VERSION
                : api.oldestVersion();
        all.add(new ApiVersion().setApiKey(api.id).setMinVersion(min).setMaxVersion(max));
      }
    }
    return all;
  }
}
