package dev.tidemark.network;

import dev.tidemark.acl.Permissions;
import dev.tidemark.env.Connection;
import dev.tidemark.env.Shard;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.quota.ClientQuotas;
import java.util.regex.Pattern;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Applies client quotas to one connection's requests. The {@link Throttle} is created only when a
 * request arrives while quotas are configured, so clusters without quotas pay nothing.
 */
final class ConnectionQuota {
  private static final Pattern BROKER_CLIENT_ID =
      Pattern.compile("broker-\\d+-(fetcher|transactions|shares)");

  private final @Nullable ClientQuotas quotas;
  private final Connection connection;
  private final Shard shard;
  private final HandlerRegistry handlers;
  private final RequestMetrics metrics;
  private final RequestHandler handler;
  private final Runnable onMuteChanged;
  private @Nullable Throttle throttle;
  private boolean peerClosed;

  /** {@code handler} receives each request once its quota allows it to start. */
  ConnectionQuota(
      @Nullable ClientQuotas quotas,
      Connection connection,
      Shard shard,
      HandlerRegistry handlers,
      RequestMetrics metrics,
      RequestHandler handler,
      Runnable onMuteChanged) {
    this.quotas = quotas;
    this.connection = connection;
    this.shard = shard;
    this.handlers = handlers;
    this.metrics = metrics;
    this.handler = handler;
    this.onMuteChanged = onMuteChanged;
  }

  boolean isMuted() {
    return throttle != null && throttle.isMuted();
  }

  /** Passes the request to the handler, at once or after the delay that its quota requires. */
  void start(Request request, boolean authenticated) {
    if (throttle == null && quotas != null && authenticated && !quotas.image().isEmpty()) {
      throttle = new Throttle(quotas, shard, this::isFromBroker, onMuteChanged);
      if (peerClosed) {
        throttle.onPeerClosed();
      }
    }
    if (throttle == null) {
      handler.handle(request);
    } else {
      handleThrottled(throttle, request);
    }
  }

  private void handleThrottled(Throttle quota, Request request) {
    Runnable handling =
        () -> {
          quota.onStart(request);
          handler.handle(request);
        };
    long holdMs = quota.holdMs(request);
    if (holdMs > 0) {
      request.suspend();
      var _ =
          shard
              .timers()
              .schedule(holdMs, () -> request.resume(() -> afterHold(quota, request, handling)));
    } else {
      quota.timed(request, request.startedNs() - connection.takeWriteTimeNs(), handling);
    }
  }

  private void afterHold(Throttle quota, Request request, Runnable handling) {
    String debt = quota.excessiveDebt(request);
    if (debt == null) {
      handling.run();
    } else {
      // Disconnect instead of responding: clients retry after a disconnect, but not after an error.
      request.closeConnection(debt);
      request.completeWithoutResponse();
    }
  }

  /** Recognizes a broker by its client id and, with an authorizer, its ClusterAction permission. */
  private boolean isFromBroker(Request request) {
    String clientId = request.header().clientId();
    if (clientId == null || !BROKER_CLIENT_ID.matcher(clientId).matches()) {
      return false;
    }
    Permissions caller = handlers.permissionsOf(request);
    return caller == null || caller.hasOnCluster(AclOperation.CLUSTER_ACTION);
  }

  /** Charges a response, and returns it with its throttle time. */
  ApiMessage onResponse(Request request, ApiMessage response) {
    return throttle == null ? response : throttle.onResponse(request, response);
  }

  void chargeTime(Request request, long ns) {
    if (throttle != null) {
      throttle.timed(request, metrics.nowNs() - ns, () -> {});
    }
  }

  /** Runs a step of a request and charges its time. */
  void timed(Request request, Runnable step) {
    if (throttle == null) {
      step.run();
    } else {
      throttle.timed(request, metrics.nowNs(), step);
    }
  }

  void onPeerClosed() {
    peerClosed = true;
    if (throttle != null) {
      throttle.onPeerClosed();
    }
  }

  void close() {
    if (throttle != null) {
      throttle.close();
    }
  }
}
