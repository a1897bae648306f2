package dev.tidemark.server.records;

import dev.tidemark.node.Broker;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.quota.Quota;
import dev.tidemark.quota.QuotaType;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The quotas of one request's caller, who shares their buckets with Kafka clients. HTTP clients
 * open connections freely, so a request over its quota is rejected where a Kafka connection would
 * be muted. Create it on the data shard; it is thread-safe afterwards.
 */
final class CallerQuotas {
  /** The client id of all HTTP requests. */
  private static final String CLIENT_ID = "http";

  private final ClientQuotas quotas;
  private final Map<QuotaType, Quota> applying = new EnumMap<>(QuotaType.class);

  /** The request quota always applies, besides {@code type}. */
  CallerQuotas(Broker broker, HttpCall call, QuotaType type) {
    quotas = broker.quotas();
    if (!quotas.image().isEmpty()) {
      for (QuotaType each : EnumSet.of(type, QuotaType.REQUEST)) {
        Quota quota = quotas.find(each, call.principal().getName(), CLIENT_ID);
        if (quota != null) {
          applying.put(each, quota);
        }
      }
    }
  }

  /** How long the caller must wait because of a quota. */
  record Debt(QuotaType type, int throttleMs) {
    HttpException error() {
      return HttpException.throttled(type.key(), throttleMs);
    }
  }

  /**
   * Returns null if a request may start. Busy Kafka connections keep a bucket in debt, so requests
   * take turns with them.
   */
  @Nullable Debt debt() {
    for (Quota quota : applying.values()) {
      int throttleMs = quotas.charge(quota, 0);
      if (throttleMs > 0 && !quotas.takeTurn(quota)) {
        return new Debt(quota.group().type(), throttleMs);
      }
    }
    return null;
  }

  /** Throws a 429 error unless a request may start. */
  void admit() {
    Debt debt = debt();
    if (debt != null) {
      throw debt.error();
    }
  }

  /** Negative units are a refund. */
  void charge(QuotaType type, long units) {
    Quota quota = applying.get(type);
    if (quota != null) {
      int _ = quotas.charge(quota, units);
    }
  }

  /** Runs a step on the data shard, and charges its time. */
  void timed(Runnable step) {
    long startNs = System.nanoTime();
    try {
      step.run();
    } finally {
      charge(QuotaType.REQUEST, System.nanoTime() - startNs);
    }
  }

  int maxFetchBytes() {
    Quota quota = applying.get(QuotaType.FETCH);
    return quota == null ? Integer.MAX_VALUE : quotas.maxFetchBytes(quota);
  }
}
