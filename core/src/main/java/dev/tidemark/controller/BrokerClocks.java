package dev.tidemark.controller;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.PrivateField;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;

/**
 * Collects the wall clocks in heartbeats, and responds with their median. Runs on the control
 * shard.
 */
final class BrokerClocks {
  /** A stopped broker's clock counts for this long, so that it outlasts a restart. */
  private static final long MAX_AGE_MS = 60_000;

  private record Reading(long wallMs, long receivedMs) {}

  private final int nodeId;
  private final Clock clock;
  private final Map<Integer, Reading> readings = new TreeMap<>();

  BrokerClocks(int nodeId, Clock clock) {
    this.nodeId = nodeId;
    this.clock = clock;
  }

  void onHeartbeat(BrokerHeartbeatRequestData request, long nowMs) {
    if (PrivateField.WALL_CLOCK.isIn(request)) {
      readings.put(
          request.brokerId(), new Reading(PrivateField.WALL_CLOCK.longIn(request, 0), nowMs));
    }
  }

  /** In a tie the earlier clock counts, because it deletes less. */
  void addMedianTo(BrokerHeartbeatResponseData response) {
    long nowMs = clock.monotonicMs();
    readings.put(nodeId, new Reading(clock.wallMs(), nowMs));
    readings.values().removeIf(one -> nowMs - one.receivedMs() > MAX_AGE_MS);
    long[] times =
        readings.values().stream()
            .mapToLong(one -> one.wallMs() + nowMs - one.receivedMs())
            .sorted()
            .toArray();
    if (times.length > 1) {
      PrivateField.WALL_CLOCK.putLong(response, times[(times.length - 1) / 2]);
    }
  }
}
