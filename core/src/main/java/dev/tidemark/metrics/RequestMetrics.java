package dev.tidemark.metrics;

import dev.tidemark.env.Clock;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * Counts and times the requests of each API, from the arrival of the whole frame to the response.
 * That includes any wait for data or acknowledgements. Owned by the data shard.
 */
public final class RequestMetrics {
  private static final double[] QUANTILES = {0.5, 0.75, 0.95, 0.98, 0.99, 0.999};

  private final Clock clock;
  private final Map<ApiKeys, Latency> byApi = new EnumMap<>(ApiKeys.class);
  private final Latency followerFetches;
  private final Latency consumerFetches;

  public RequestMetrics(Clock clock) {
    this.clock = clock;
    this.followerFetches = new Latency(clock.monotonicNs());
    this.consumerFetches = new Latency(clock.monotonicNs());
  }

  /** A request's start time, for {@link #onResponse}. */
  public long nowNs() {
    return clock.monotonicNs();
  }

  public void onResponse(AbstractRequest request, long startedNs) {
    ApiKeys api = request.apiKey();
    long nowNs = clock.monotonicNs();
    Latency latency = byApi.get(api);
    if (latency == null) {
      latency = new Latency(nowNs);
      byApi.put(api, latency);
    }
    latency.add(nowNs - startedNs, nowNs);
    if (request instanceof FetchRequest fetch) {
      (fetch.isFromFollower() ? followerFetches : consumerFetches).add(nowNs - startedNs, nowNs);
    }
  }

  /** Reports every API that has had a request, in the order of the API keys. */
  public void visit(MetricVisitor visitor) {
    long nowNs = clock.monotonicNs();
    byApi.forEach((api, latency) -> visit(visitor, api.name, latency, nowNs));
    visit(visitor, "FetchFollower", followerFetches, nowNs);
    visit(visitor, "FetchConsumer", consumerFetches, nowNs);
  }

  private static void visit(MetricVisitor visitor, String request, Latency latency, long nowNs) {
    List<String> labels = List.of("request", request);
    Latency.Sample sample = latency.sample(nowNs);
    visitor.counter("kafka_network_requestmetrics_requests_total", labels, sample.count());
    visitor.latency("kafka_network_requestmetrics_totaltimems", labels, QUANTILES, sample, 1);
  }
}
