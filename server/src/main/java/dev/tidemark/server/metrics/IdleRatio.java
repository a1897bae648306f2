package dev.tidemark.server.metrics;

import io.prometheus.metrics.model.snapshots.Labels;

/**
 * The share of time that shards were idle since an earlier scrape. A shard is both Kafka's network
 * processor and its request handler. Thread-safe.
 */
public final class IdleRatio {
  /** Scrapes in quick succession share a starting point, so that none measures only a moment. */
  private static final long MIN_WINDOW_NS = 10_000_000_000L;

  private record Sample(long atNs, long busyNs) {}

  private Sample older;
  private Sample newer;

  /** {@code startNs} is when the shards started. */
  public IdleRatio(long startNs) {
    older = new Sample(startNs, 0);
    newer = older;
  }

  /** {@code busyNs} is the shards' mean working time since they started. */
  public void addTo(Scrape scrape, long nowNs, long busyNs) {
    double idle = measure(nowNs, busyNs);
    scrape.gauge("kafka_network_socketserver_networkprocessoravgidle_percent", Labels.EMPTY, idle);
    scrape.gauge(
        "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", Labels.EMPTY, idle);
  }

  synchronized double measure(long nowNs, long busyNs) {
    if (nowNs - newer.atNs() >= MIN_WINDOW_NS) {
      older = newer;
      newer = new Sample(nowNs, busyNs);
    }
    return Math.max(0, 1 - (double) (busyNs - older.busyNs()) / Math.max(1, nowNs - older.atNs()));
  }
}
