package dev.tidemark.api;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.membership.LeaderLease;
import dev.tidemark.membership.Leaderships;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.shard.ShardCalls;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Applies the leader lease to requests. Each data shard has one instance.
 *
 * <p>Usually each partition proves its own leadership. Under a strict lease, a request that finds
 * it expired waits for up to {@link LeaderLease#renewalWaitMs}, and longer during a controller
 * election. It stops waiting if this broker loses a leadership.
 */
public final class ServingLease implements MetadataListener {
  private final LeaderLease lease;
  private final ShardCalls<LeaderLease> grantor;
  private final CoordinatorProofs coordinators;
  private final int nodeId;
  private final Clock clock;
  private final Timers timers;
  private final BooleanSupplier held = this::isHeld; // shared by all requests
  private final Set<WaitingRequest> waiting = new LinkedHashSet<>();

  public ServingLease(
      LeaderLease lease, int nodeId, ShardCalls<?> shards, CoordinatorProofs coordinators) {
    this.coordinators = coordinators;
    Shard shard = shards.shard(shards.here());
    this.lease = lease;
    this.grantor = shards.with(any -> lease);
    this.nodeId = nodeId;
    this.clock = shard.clock();
    this.timers = shard.timers();
    lease.whenGranted(shards.here() == 0 ? this::endAll : () -> shard.execute(this::endAll));
  }

  public boolean isHeld() {
    return lease.isHeld(clock.monotonicMs());
  }

  public CoordinatorProofs coordinators() {
    return coordinators;
  }

  /** Passes a coordinator's request to {@code handler} once its partitions are proven. */
  void prove(Request request, RequestHandler handler, RequestHandler unproven) {
    if (isHeld()) {
      handler.handle(request);
      return;
    }
    request.suspend();
    Consumer<Boolean> proceed =
        isProven -> {
          if (!request.isAborted()) {
            request.resume(() -> {
              if (!request.isAbandoned()) {
                (isProven ? handler : unproven).handle(request);
              }
            });
          }
        };
    // A later event, since the caller may itself be resuming the request.
    coordinators.prove(request, isProven -> timers.schedule(0, () -> proceed.accept(isProven)));
  }

  /** The number of requests waiting for a renewal. */
  int waiting() {
    return waiting.size();
  }

  /**
   * Handles a request now, or once the lease is renewed.
   *
   * @param needsLeaseToSend whether the response may be sent only while the lease is held
   * @param withoutLease handles the request if the lease is not renewed in time
   */
  void serve(
      Request request,
      RequestHandler handler,
      boolean needsLeaseToSend,
      RequestHandler withoutLease) {
    if (!lease.isStrict()) {
      handler.handle(request);
    } else if (isHeld()) {
      serveHeld(request, handler, needsLeaseToSend);
    } else {
      request.sendOnlyIf(
          () -> true); // an earlier check may have set it, and a rejection needs no lease
      new WaitingRequest(request, handler, needsLeaseToSend, withoutLease).start();
    }
  }

  private void serveHeld(Request request, RequestHandler handler, boolean needsLeaseToSend) {
    if (needsLeaseToSend) {
      request.sendOnlyIf(held);
    }
    handler.handle(request);
  }

  /** Called after the partitions have taken their new roles. */
  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (!waiting.isEmpty() && Leaderships.isAnyLost(delta, nodeId)) {
      endAll();
    }
  }

  private void endAll() {
    List.copyOf(waiting).forEach(WaitingRequest::end);
  }

  /** A request that waits for a renewal. */
  private final class WaitingRequest {
    private final Request request;
    private final RequestHandler handler;
    private final boolean needsLeaseToSend;
    private final RequestHandler withoutLease;
    private final long sinceMs = clock.monotonicMs();
    private Timers.@Nullable Timer timer;

    WaitingRequest(
        Request request,
        RequestHandler handler,
        boolean needsLeaseToSend,
        RequestHandler withoutLease) {
      this.request = request;
      this.handler = handler;
      this.needsLeaseToSend = needsLeaseToSend;
      this.withoutLease = withoutLease;
    }

    void start() {
      Probe.LEASE_LAPSED.reached();
      if (waiting.isEmpty()) {
        grantor.run(0, LeaderLease::requestRenewal);
      }
      // First, so that a request that fails here is not handled after the renewal.
      timer = timers.schedule(lease.renewalWaitMs(sinceMs), this::onTimeout);
      waiting.add(this);
      request.suspend();
    }

    private void onTimeout() {
      long remainingMs = lease.electionWaitMs(sinceMs, clock.monotonicMs());
      if (remainingMs > 0) {
        timer = timers.schedule(remainingMs, this::end);
      } else {
        end();
      }
    }

    /** Ends the wait, after a renewal, a timeout or a lost leadership. */
    void end() {
      if (waiting.remove(this)) {
        if (timer != null) {
          timer.cancel();
        }
        request.resume(this::handle);
      }
    }

    private void handle() {
      if (isHeld() && !request.isAbandoned()) {
        Probe.LEASE_RENEWED_IN_TIME.reached();
        serveHeld(request, handler, needsLeaseToSend);
      } else if (!request.isAbandoned()) {
        lease.refusals().refuseAll();
        withoutLease.handle(request);
      }
    }
  }
}
