package dev.tidemark.healing;

import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * When brokers last stopped and started, as one broker has seen it, and whether healing must
 * therefore hold still. The history starts with the process, so a restart can only delay healing.
 */
final class BrokerHistory {
  /** Longer than the pause between two steps of a rolling restart usually is. */
  private static final long MAX_SETTLE_MS = 5 * 60_000;

  private record Seen(long epoch, boolean isUp, long sinceMs) {}

  private final Map<Integer, Seen> brokers = new TreeMap<>();
  private long startMs;

  BrokerHistory(long nowMs) {
    startMs = nowMs;
  }

  static boolean isUp(BrokerRegistration broker) {
    return !broker.fenced() && !broker.inControlledShutdown();
  }

  void update(ClusterImage cluster, long nowMs) {
    brokers.replaceAll((id, seen) ->
        seen.isUp && cluster.broker(id) == null ? new Seen(seen.epoch, false, nowMs) : seen);
    for (BrokerRegistration broker : cluster.brokers().values()) {
      Seen seen = brokers.get(broker.id());
      // A broker that keeps failing to start stays down, although each attempt has a new epoch.
      if (seen == null
          || seen.isUp != isUp(broker)
          || (seen.isUp && seen.epoch != broker.epoch())) {
        brokers.put(broker.id(), new Seen(broker.epoch(), isUp(broker), nowMs));
      }
    }
  }

  /** No broker can return without a controller, so the time until now proves nothing. */
  void onNoController(long nowMs) {
    startMs = nowMs;
  }

  /**
   * Returns why no move may start now, or null.
   *
   * @param down the brokers that have replicas and do not serve
   */
  @Nullable String reasonToWait(SortedSet<Integer> down, long delayMs, long nowMs) {
    long total = down.size() + brokers.values().stream().filter(Seen::isUp).count();
    if (down.size() > 1 && 3L * down.size() > total) {
      return "%s of %s brokers are down, which looks like an outage; start them, or use 'tidemark broker retire' on those that are gone"
          .formatted(down.size(), total);
    }
    for (int id : down) {
      Seen seen = brokers.get(id);
      if (nowMs - Math.max(startMs, seen == null ? startMs : seen.sinceMs) < delayMs) {
        return "broker %s is down, and counts as dead only after %s s"
            .formatted(id, delayMs / 1_000);
      }
    }
    long settleMs = Math.min(delayMs, MAX_SETTLE_MS);
    return brokers.values().stream().anyMatch(seen -> nowMs - seen.sinceMs < settleMs)
        ? "a broker has started or stopped within the last %s s, so a rolling restart may be under way"
            .formatted(settleMs / 1_000)
        : null;
  }
}
