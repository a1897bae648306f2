package dev.tidemark.api;

import dev.tidemark.network.AccessRule;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Registers the handlers that only a leader or a coordinator may run, behind the lease check.
 *
 * <p>Without the lease, a coordinator's request waits here for a replica round, and a leader's
 * request waits at its partitions.
 *
 * <p>Under a strict lease, a request that arrives while it is expired waits briefly for a renewal.
 * If none comes, another node leads by then, and the client gets an error that makes it look for
 * that node. A response that reports local state is sent only if the lease is still held at that
 * moment, because the process may have paused for longer than the lease since the request arrived.
 * A response that depends only on committed records is valid whenever it is sent.
 *
 * <p>The access rule applies after the wait, since a broker without a lease often has old ACLs.
 */
public final class LeasedRegistry {

  private final HandlerRegistry registry;
  private final ServingLease lease;
  private final @Nullable Consumer<Runnable> whenReady;

  public LeasedRegistry(HandlerRegistry registry, ServingLease lease) {
    this(registry, lease, null);
  }

  private LeasedRegistry(
      HandlerRegistry registry, ServingLease lease, @Nullable Consumer<Runnable> whenReady) {
    this.registry = registry;
    this.lease = lease;
    this.whenReady = whenReady;
  }

  /**
   * Returns a registry that holds each request back until {@code whenReady} runs the action passed
   * to it.
   */
  public LeasedRegistry after(Consumer<Runnable> whenReady) {
    return new LeasedRegistry(registry, lease, whenReady);
  }

  /**
   * Registers an API that reads a leader's state. Its handler rejects partitions that this broker
   * does not lead.
   */
  public LeasedRegistry leaderRead(ApiKeys api, AccessRule rule, RequestHandler handler) {
    return add(api, rule, handler, true, handler);
  }

  /** Registers a write API whose leader responds only after the change is committed. */
  public LeasedRegistry leaderWrite(ApiKeys api, AccessRule rule, RequestHandler handler) {
    return add(api, rule, handler, false, handler);
  }

  /** Registers an API that reads a coordinator's state. */
  public LeasedRegistry coordinatorRead(ApiKeys api, AccessRule rule, RequestHandler handler) {
    return add(api, rule, proven(handler), true, this::rejectAsNotCoordinator);
  }

  /**
   * Registers a write API whose coordinator responds only after the change is committed to its log.
   */
  public LeasedRegistry coordinatorWrite(ApiKeys api, AccessRule rule, RequestHandler handler) {
    return add(api, rule, proven(handler), false, this::rejectAsNotCoordinator);
  }

  /** Registers Produce, whose handler decides whether the response needs the lease. */
  public LeasedRegistry produce(AccessRule rule, RequestHandler handler) {
    return leaderWrite(ApiKeys.PRODUCE, rule, handler);
  }

  /**
   * Registers Fetch. Replica fetches need no lease, because followers check the leader epoch. For a
   * consumer's fetch, the handler decides whether the response needs the lease.
   */
  public LeasedRegistry fetch(AccessRule rule, RequestHandler handler) {
    RequestHandler guarded = registry.guarded(rule, handler);
    registry.addWaiting(
        ApiKeys.FETCH,
        request -> {
          int replica = FetchRequest.replicaId(request.data(FetchRequestData.class));
          if (FetchRequest.isValidBrokerId(replica)) {
            guarded.handle(request);
          } else {
            lease.serve(request, guarded, false, guarded);
          }
        });
    return this;
  }

  private LeasedRegistry add(
      ApiKeys api,
      AccessRule rule,
      RequestHandler handler,
      boolean needsLeaseToSend,
      RequestHandler withoutLease) {
    // The lease may expire during the wait for whenReady, which only permitted requests may start.
    RequestHandler ready =
        whenReady == null ? handler : leased(handler, needsLeaseToSend, withoutLease);
    registry.addWaiting(
        api,
        leased(
            registry.guarded(rule, onceReady(ready)),
            needsLeaseToSend,
            registry.guarded(rule, onceReady(withoutLease))));
    return this;
  }

  private RequestHandler leased(
      RequestHandler handler, boolean needsLeaseToSend, RequestHandler withoutLease) {
    return request -> lease.serve(request, handler, needsLeaseToSend, withoutLease);
  }

  private RequestHandler onceReady(RequestHandler handler) {
    Consumer<Runnable> wait = whenReady;
    return wait == null
        ? handler
        : request -> wait.accept(() -> request.runContinuation(() -> handler.handle(request)));
  }

  private RequestHandler proven(RequestHandler handler) {
    return request -> lease.prove(request, handler, this::rejectAsNotCoordinator);
  }

  private void rejectAsNotCoordinator(Request request) {
    lease.coordinators().onRejected(request);
    // Clients do not retry a list request after NOT_COORDINATOR, since it has no other coordinator
    // to go to.
    Errors error =
        request.api() == ApiKeys.LIST_GROUPS || request.api() == ApiKeys.LIST_TRANSACTIONS
            ? Errors.COORDINATOR_NOT_AVAILABLE
            : Errors.NOT_COORDINATOR;
    request.fail(
        error.exception(
            "the broker's lease has expired: no active controller has acknowledged its heartbeats"));
  }
}
