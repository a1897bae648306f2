package dev.tidemark.network;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.quota.Quota;
import dev.tidemark.quota.QuotaType;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.image.ClientQuotasImage;
import org.jspecify.annotations.Nullable;

/**
 * Charges one connection's requests to their quotas. As in KIP-219, a response is sent at once with
 * the throttle time, and the connection is muted for that long whether or not the client backs off.
 */
final class Throttle {
  private static final long NOT_WORKING = Long.MIN_VALUE;

  private final ClientQuotas quotas;
  private final Shard shard;
  private final Predicate<Request> isFromBroker;
  private final Runnable onMuteChanged;
  private final Map<QuotaType, Quota> cachedQuotas = new EnumMap<>(QuotaType.class);
  private final Set<QuotaType> charged = EnumSet.noneOf(QuotaType.class);
  private @Nullable ClientQuotasImage cachedImage;
  private String cachedClientId = "";
  private long workingSinceNs = NOT_WORKING;
  private long mutedUntilMs;
  private Timers.@Nullable Timer unmute;
  private Timers.@Nullable Timer deadline;
  private boolean closed;

  Throttle(
      ClientQuotas quotas, Shard shard, Predicate<Request> isFromBroker, Runnable onMuteChanged) {
    this.quotas = quotas;
    this.shard = shard;
    this.isFromBroker = isFromBroker;
    this.onMuteChanged = onMuteChanged;
  }

  /** True while the connection may not start requests. */
  boolean isMuted() {
    return unmute != null;
  }

  /**
   * Returns how long to delay a request. A connection's first Produce and first Fetch wait until
   * their quota group's debt is paid, so that a client cannot evade its quota by reconnecting.
   * Later requests are throttled by muting the connection.
   */
  long holdMs(Request request) {
    Quota quota = byteQuota(request);
    if (quota == null) {
      return 0;
    }
    if (charged.add(quota.group().type())) {
      // A closed connection has already waited, but must still pass the debt check.
      return Math.min(quotas.charge(quota, 0), closed ? 1 : quotas.maxHoldMs());
    }
    if (!closed) {
      quotas.offerTurn(quota);
    }
    return 0;
  }

  /**
   * Returns why a delayed request must be rejected, or null if it may start. Without this check,
   * each new connection could add debt that no client waits out. A producer with acks=0 would not
   * notice that its records are dropped, so the first such connection beyond the limit is let
   * through.
   */
  @Nullable String excessiveDebt(Request request) {
    Quota quota = byteQuota(request);
    int debtMs = quota == null ? 0 : quotas.charge(quota, 0);
    return quota == null
            || debtMs <= quotas.maxHoldMs()
            || quotas.takeTurn(quota)
            || (request.hasNoAcks() && quotas.takeGrace(quota))
        ? null
        : "earlier connections have exceeded its %s by %d ms, and a request waits at most %d ms; send less or raise the quota"
            .formatted(quota.group().type().key(), debtMs, quotas.maxHoldMs());
  }

  /**
   * Charges a Produce request, or caps the size of a Fetch. Called before the handler runs, so that
   * the next pipelined Produce is already throttled.
   */
  void onStart(Request request) {
    Quota quota = byteQuota(request);
    if (quota == null) {
      return;
    }
    if (request.body().data() instanceof FetchRequestData fetch) {
      fetch.setMaxBytes(Math.min(fetch.maxBytes(), quotas.maxFetchBytes(quota)));
      fetch.setMinBytes(Math.min(fetch.minBytes(), fetch.maxBytes()));
    } else if (request.body().data() instanceof ShareFetchRequestData fetch) {
      fetch.setMaxBytes(Math.min(fetch.maxBytes(), quotas.maxFetchBytes(quota)));
    } else {
      mute(quotas.charge(quota, request.sizeInBytes()));
    }
  }

  /** Runs a step of a request and charges the time that it takes. */
  void timed(Request request, long sinceNs, Runnable step) {
    if (workingSinceNs != NOT_WORKING) {
      step.run(); // nested in a step that is already being timed
      return;
    }
    workingSinceNs = sinceNs;
    try {
      step.run();
    } finally {
      chargeTime(request);
      workingSinceNs = NOT_WORKING;
    }
  }

  private void chargeTime(Request request) {
    Quota quota = workingSinceNs == NOT_WORKING ? null : quota(QuotaType.REQUEST, request);
    if (quota != null && !isExemptFromRequestQuota(request)) {
      long nowNs = shard.clock().monotonicNs();
      mute(quotas.charge(quota, nowNs - workingSinceNs));
      workingSinceNs = nowNs;
    }
  }

  private boolean isExemptFromRequestQuota(Request request) {
    return request.api() == ApiKeys.SASL_HANDSHAKE
        || request.api() == ApiKeys.SASL_AUTHENTICATE
        || (request.body().data() instanceof ProduceRequestData produce && produce.acks() == 0)
        || isFromBroker.test(request);
  }

  /** Charges a response, and returns it with its throttle time. */
  ApiMessage onResponse(Request request, ApiMessage response) {
    chargeTime(request);
    boolean hasRecords =
        response instanceof FetchResponseData || response instanceof ShareFetchResponseData;
    Quota quota = hasRecords ? byteQuota(request) : null;
    if (quota != null) {
      mute(quotas.charge(quota, response.size(new ObjectSerializationCache(), request.version())));
    }
    int throttleMs = isMuted() ? (int) (mutedUntilMs - shard.clock().monotonicMs()) : 0;
    if (throttleMs <= 0 || request.unsupportedVersion()) {
      return response;
    }
    if (response instanceof FetchResponseData fetch) {
      return fetch.setThrottleTimeMs(throttleMs);
    }
    if (response instanceof ShareFetchResponseData fetch) {
      return fetch.setThrottleTimeMs(throttleMs);
    }
    if (response instanceof ProduceResponseData produce) {
      return produce.setThrottleTimeMs(throttleMs);
    }
    // Go through AbstractResponse, since the generated messages have no common setter for the
    // throttle time.
    AbstractResponse copy =
        AbstractResponse.parseResponse(
            request.api(),
            MessageUtil.toByteBufferAccessor(response, request.version()),
            request.version());
    copy.maybeSetThrottleTimeMs(throttleMs);
    return copy.data();
  }

  /**
   * Returns the request's byte rate quota, or null. A follower's Fetch has none, since replication
   * has its own throttles.
   */
  private @Nullable Quota byteQuota(Request request) {
    if (request.body().data() instanceof FetchRequestData fetch) {
      return FetchRequest.isValidBrokerId(FetchRequest.replicaId(fetch))
          ? null
          : quota(QuotaType.FETCH, request);
    }
    if (request.api() == ApiKeys.SHARE_FETCH) {
      return quota(QuotaType.FETCH, request);
    }
    return request.api() == ApiKeys.PRODUCE ? quota(QuotaType.PRODUCE, request) : null;
  }

  @SuppressWarnings("ReferenceEquality") // every change makes a new image
  private @Nullable Quota quota(QuotaType type, Request request) {
    String clientId = request.header().clientId() == null ? "" : request.header().clientId();
    if (cachedImage != quotas.image() || !cachedClientId.equals(clientId)) {
      cachedImage = quotas.image();
      cachedClientId = clientId;
      cachedQuotas.clear();
      for (QuotaType each : QuotaType.values()) {
        Quota quota = quotas.find(each, request.client().principal().getName(), clientId);
        if (quota != null) {
          cachedQuotas.put(each, quota);
        }
      }
    }
    return cachedQuotas.get(type);
  }

  private void mute(int ms) {
    long untilMs = shard.clock().monotonicMs() + ms;
    if (ms <= 0 || closed || (isMuted() && untilMs <= mutedUntilMs)) {
      return;
    }
    cancelTimer();
    mutedUntilMs = untilMs;
    unmute =
        shard
            .timers()
            .schedule(
                ms,
                () -> {
                  unmute = null;
                  onMuteChanged.run();
                });
    onMuteChanged.run();
  }

  /**
   * Limits how long the requests of a disconnected client are throttled, because they occupy
   * request memory that other clients need until they are handled. They are still charged.
   */
  void onPeerClosed() {
    if (!closed) {
      deadline = shard.timers().schedule(quotas.maxHoldMs(), this::onDeadline);
    }
  }

  private void onDeadline() {
    close();
    onMuteChanged.run();
  }

  void close() {
    closed = true;
    if (deadline != null) {
      deadline.cancel();
      deadline = null;
    }
    cancelTimer();
  }

  private void cancelTimer() {
    if (unmute != null) {
      unmute.cancel();
      unmute = null;
    }
  }
}
