package dev.tidemark.sim;

import dev.tidemark.virtual.NodeClock;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The parameters that a seed draws for a whole run: network latencies, sizes and timeouts. Varying
 * them reaches cases that would be rare with fixed values.
 *
 * @param syncs whether topics sync before they acknowledge
 * @param segmentBytes the segment size of the main topic
 * @param fetchBytes {@code replica.fetch.max.bytes}
 * @param sessionMs {@code broker.session.timeout.ms}
 * @param lagMs {@code replica.lag.time.max.ms}
 * @param maxDistanceMs the maximum latency of a link
 * @param prefersDefaults whether to leave the session timeout unset if the short one was drawn, so
 *     that the default timeouts of 3 s and 9 s apply
 * @param hasDefaults whether the defaults replace the sizes and timeouts above
 */
record RunParameters(
    boolean syncs,
    int segmentBytes,
    int fetchBytes,
    int sessionMs,
    int lagMs,
    int maxDistanceMs,
    boolean prefersDefaults,
    boolean hasDefaults) {
  private static final int PERCENT_SYNCS = 70;

  /** A segment must be able to hold a writer's largest batch. */
  private static final int MIN_SEGMENT_BYTES = 2_000;

  private static final int MAX_SHORT_SEGMENT_BYTES = 6_000;
  private static final int LONG_SEGMENT_BYTES = 1 << 30;
  private static final int MAX_SMALL_FETCH_BYTES = 2_000;
  private static final int LARGE_FETCH_BYTES = 1 << 20;
  private static final int SHORT_SESSION_MS = 3_000;
  private static final int SESSION_MS = 9_000;
  private static final int SHORT_LAG_MS = 1_500;
  private static final int LAG_MS = 5_000;
  private static final int FAR_MS = 30;
  private static final int MAX_OFFSET_MS = 30_000;
  private static final int SYNCHRONIZED_OFFSET_MS = 50;
  private static final int MAX_DRIFT_PPM = 1_000;

  /** Runs have few partitions, so some disks share even two syncs. Others share none. */
  private static final List<Integer> MIN_SHARED_SYNCS = List.of(2, 2, 6, Integer.MAX_VALUE);

  private static final int PERCENT_COLD_DISKS = 25;
  private static final int MAX_CACHE_MISS_PERCENT = 40;
  private static final int HEARTBEATS_PER_SESSION = 5;
  private static final int PERCENT_LATE_TOPICS = 70;
  private static final int PERCENT_DISTANT_CLIENTS = 40;
  private static final int MAX_CLIENT_DELAY_US = 20_000;
  private static final int MAX_TOPIC_DELAY_MS = 900;
  private static final long TOPIC_DELAY_LASTS_NS = 1_000_000_000;

  static RunParameters draw(SeededRandomness randomness, boolean hasDefaults, boolean mustSync) {
    // Runs with high latency use large Fetch responses, because with small ones a follower would
    // never catch up.
    boolean isFar = randomness.chance(50);
    return new RunParameters(
        randomness.chance(PERCENT_SYNCS) || mustSync || hasDefaults,
        randomness.chance(60)
            ? MIN_SEGMENT_BYTES + randomness.nextInt(MAX_SHORT_SEGMENT_BYTES)
            : LONG_SEGMENT_BYTES,
        isFar ? LARGE_FETCH_BYTES : 1 + randomness.nextInt(MAX_SMALL_FETCH_BYTES),
        randomness.chance(50) ? SHORT_SESSION_MS : SESSION_MS,
        randomness.chance(50) ? SHORT_LAG_MS : LAG_MS,
        isFar ? FAR_MS : 0,
        randomness.chance(50),
        hasDefaults);
  }

  /** Enough time for a follower's request to its leader, and the leader's confirmation round. */
  long roundTripsMs() {
    return 50 + 10L * maxDistanceMs;
  }

  /** The nodes' {@code server.properties}. */
  Map<String, String> nodeConfigs() {
    Map<String, String> configs = new TreeMap<>(explicitConfigs());
    if (!syncs) {
      configs.put("log.flush.interval.messages", String.valueOf(Long.MAX_VALUE));
    }
    if (hasDefaults) {
      configs.remove("replica.lag.time.max.ms");
      configs.remove("replica.fetch.max.bytes");
    }
    if (hasDefaults || (prefersDefaults && sessionMs == SHORT_SESSION_MS)) {
      configs.putAll(ClusterNode.SHIPPED_TIMEOUTS);
    }
    return configs;
  }

  private Map<String, String> explicitConfigs() {
    return Map.of(
        "replica.lag.time.max.ms",
        String.valueOf(lagMs),
        "replica.fetch.max.bytes",
        String.valueOf(fetchBytes),
        "broker.session.timeout.ms",
        String.valueOf(sessionMs),
        "broker.heartbeat.interval.ms",
        String.valueOf(sessionMs / HEARTBEATS_PER_SESSION),
        "offsets.topic.num.partitions",
        "1",
        "tidemark.leader.isolation.timeout.ms",
        "20000");
  }

  /** The configs of the main topic. */
  Map<String, String> topicConfigs() {
    return hasDefaults ? Map.of() : Map.of("internal.segment.bytes", String.valueOf(segmentBytes));
  }

  /**
   * In some runs, clients learn of a new topic before its leaders do, and their requests arrive
   * milliseconds apart, so that a broker's state can change between two that are in flight.
   */
  static void delayNewTopics(SimulatedCluster cluster) {
    SeededRandomness randomness = cluster.randomness("new topics");
    if (randomness.chance(PERCENT_DISTANT_CLIENTS)) {
      cluster.network.delayClients(1 + randomness.nextInt(MAX_CLIENT_DELAY_US));
    }
    for (ClusterNode node : cluster.brokers()) {
      // Topics are created through node 1.
      if (node.id() != 1 && randomness.chance(PERCENT_LATE_TOPICS)) {
        node.delayMetadata(1 + randomness.nextInt(MAX_TOPIC_DELAY_MS));
        var _ =
            cluster.scheduler.after(
                TOPIC_DELAY_LASTS_NS,
                node.host(),
                "metadata comes in time",
                () -> node.delayMetadata(0));
      }
    }
  }

  /**
   * Draws a latency for each link, an offset and a drift for each clock, a page cache miss rate for
   * some disks, and how each shares syncs.
   */
  void applyTo(SimulatedCluster cluster) {
    SeededRandomness randomness = cluster.randomness("distances");
    // Durations that brokers measure with their wall clocks can be judged only if those agree.
    int maxOffsetMs =
        cluster.randomness("clocks").chance(50) ? MAX_OFFSET_MS : SYNCHRONIZED_OFFSET_MS;
    SeededRandomness caches = cluster.randomness("page caches");
    SeededRandomness volumes = cluster.randomness("volumes");
    for (ClusterNode from : cluster.all()) {
      from.machine()
          .disk()
          .shareSyncsFrom(MIN_SHARED_SYNCS.get(volumes.nextInt(MIN_SHARED_SYNCS.size())));
      if (caches.chance(PERCENT_COLD_DISKS)) {
        from.machine().disk().faults().cacheMissPercent(caches.nextInt(MAX_CACHE_MISS_PERCENT));
      }
      NodeClock clock = from.machine().clock();
      clock.setWallOffsetMs(randomness.nextInt(2 * maxOffsetMs) - maxOffsetMs);
      clock.drift(randomness.nextInt(2 * MAX_DRIFT_PPM) - MAX_DRIFT_PPM);
      for (ClusterNode to : cluster.all()) {
        if (maxDistanceMs > 0 && from != to) {
          cluster.network.distance(from.host(), to.host(), randomness.nextInt(maxDistanceMs));
        }
      }
    }
  }
}
