package dev.tidemark.controller.liveness;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;

/**
 * Collects the wall clocks in heartbeats, and responds with their median. Runs on the control
 * shard.
 */
public final class BrokerClocks {
  /** A stopped broker's clock counts for this long, so that it outlasts a restart. */
  private static final long MAX_AGE_MS = 60_000;

  /** An older reading may only lower the median, since its clock may have been corrected. */
  private static final long CURRENT_MS = 5_000;

  private record Reading(long wallMs, long receivedMs) {}

  private final int nodeId;
  private final Clock clock;
  private final Map<Integer, Reading> readings = new TreeMap<>();

  public BrokerClocks(int nodeId, Clock clock) {
    this.nodeId = nodeId;
    this.clock = clock;
  }

  public void onHeartbeat(BrokerHeartbeatRequestData request, long nowMs) {
    if (PrivateField.WALL_CLOCK.isIn(request)) {
      readings.put(
          request.brokerId(), new Reading(PrivateField.WALL_CLOCK.longIn(request, 0), nowMs));
    }
  }

  /** In a tie the earlier clock counts, because it deletes less. */
  public void addMedianTo(BrokerHeartbeatResponseData response) {
    long nowMs = clock.monotonicMs();
    readings.put(nodeId, new Reading(clock.wallMs(), nowMs));
    readings.values().removeIf(one -> nowMs - one.receivedMs() > MAX_AGE_MS);
    if (readings.size() > 1) {
      PrivateField.WALL_CLOCK.putLong(
          response, Math.min(medianMs(nowMs, MAX_AGE_MS), medianMs(nowMs, CURRENT_MS)));
    }
  }

  private long medianMs(long nowMs, long maxAgeMs) {
    long[] times =
        readings.values().stream()
            .filter(one -> nowMs - one.receivedMs() <= maxAgeMs)
            .mapToLong(one -> one.wallMs() + nowMs - one.receivedMs())
            .sorted()
            .toArray();
    return times[(times.length - 1) / 2];
  }
}
