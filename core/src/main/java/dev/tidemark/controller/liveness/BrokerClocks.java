package dev.tidemark.controller.liveness;

import dev.tidemark.env.Clock;
import dev.tidemark.protocol.field.PrivateField;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;

/**
 * Collects the wall clocks in heartbeats, and responds with their median. Any reading may be
 * outdated, so a clock that jumps forward counts with its old time until the others have been read
 * again. Clocks that were wrong one after the other thus never form a majority. Runs on the control
 * shard.
 */
public final class BrokerClocks {
  /** A stopped broker's clock counts for this long, so that it outlasts a restart. */
  private static final long MAX_AGE_MS = 60_000;

  /** An older reading may only lower the median, since its clock may have been corrected. */
  private static final long CURRENT_MS = 5_000;

  /** A smaller step is drift, or the varying delay of heartbeats. */
  private static final long JUMP_MS = 1_000;

  private static final long NONE = Long.MIN_VALUE;

  /** One node's wall clock, as an offset from this node's monotonic clock. */
  private static final class Reading {
    long offsetMs;
    long receivedMs;

    /** A heartbeat may have been delayed, but was sent after its predecessor had arrived. */
    long takenAfterMs;

    /** When the clock was first seen or has jumped forward; NONE once that is confirmed. */
    long unconfirmedSinceMs;

    /** NONE until the first reading is confirmed. */
    long confirmedOffsetMs = NONE;
  }

  private final int nodeId;
  private final Clock clock;
  private final Map<Integer, Reading> readings = new TreeMap<>();

  public BrokerClocks(int nodeId, Clock clock) {
    this.nodeId = nodeId;
    this.clock = clock;
  }

  public void onHeartbeat(BrokerHeartbeatRequestData request, long nowMs) {
    if (request.brokerId() != nodeId && PrivateField.WALL_CLOCK.isIn(request)) {
      record(request.brokerId(), PrivateField.WALL_CLOCK.longIn(request, 0), nowMs);
    }
  }

  private void record(int id, long wallMs, long nowMs) {
    boolean isNew = !readings.containsKey(id);
    Reading reading = readings.computeIfAbsent(id, any -> new Reading());
    if (isNew || wallMs - nowMs > reading.offsetMs + JUMP_MS) {
      reading.unconfirmedSinceMs = nowMs;
    }
    reading.offsetMs = wallMs - nowMs;
    reading.takenAfterMs = isNew || id == nodeId ? nowMs : reading.receivedMs;
    reading.receivedMs = nowMs;
  }

  /** In a tie the earlier clock counts, because it deletes less. */
  public void addMedianTo(BrokerHeartbeatResponseData response) {
    long nowMs = clock.monotonicMs();
    record(nodeId, clock.wallMs(), nowMs);
    readings.values().removeIf(one -> nowMs - one.receivedMs > MAX_AGE_MS);
    List<Reading> current =
        readings.values().stream().filter(one -> nowMs - one.receivedMs <= CURRENT_MS).toList();
    current.forEach(one -> confirm(one, current));
    if (readings.size() > 1) {
      PrivateField.WALL_CLOCK.putLong(
          response, nowMs + Math.min(medianOffsetMs(readings.values()), medianOffsetMs(current)));
    }
  }

  @SuppressWarnings("ReferenceEquality") // a clock need not confirm itself
  private static void confirm(Reading reading, List<Reading> current) {
    if (reading.unconfirmedSinceMs == NONE
        || current.stream()
            .allMatch(one -> one == reading || one.takenAfterMs >= reading.unconfirmedSinceMs)) {
      reading.unconfirmedSinceMs = NONE;
      reading.confirmedOffsetMs = reading.offsetMs;
    }
  }

  private long medianOffsetMs(Collection<Reading> counted) {
    long lowestMs = readings.values().stream().mapToLong(one -> one.offsetMs).min().orElseThrow();
    long[] offsets =
        counted.stream()
            .mapToLong(one ->
                one.confirmedOffsetMs == NONE
                    ? lowestMs
                    : Math.min(one.offsetMs, one.confirmedOffsetMs))
            .sorted()
            .toArray();
    return offsets[(offsets.length - 1) / 2];
  }
}
