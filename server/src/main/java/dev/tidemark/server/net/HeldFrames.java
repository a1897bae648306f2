package dev.tidemark.server.net;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Tracks connections whose frames stay in memory beyond one event, because they are incomplete or
 * queued behind other requests. While other connections wait for memory, it checks them every half
 * second and closes those that make no progress:
 *
 * <ul>
 *   <li>a frame must be complete within {@link #RECEIVE_TIMEOUT_S} seconds and keep arriving at a
 *       minimum rate. Faster arrival earns credit for a pause of up to {@link #MAX_PAUSE_MS};
 *   <li>of a connection's queued frames, one must be released within {@link #RELEASE_TIMEOUT_MS}.
 * </ul>
 *
 * <p>Without memory pressure, no deadline applies. Used on the shard only.
 */
final class HeldFrames {
  static final int CHECK_INTERVAL_MS = 500;
  static final int RECEIVE_TIMEOUT_S = 30;
  static final int MAX_PAUSE_MS = 5_000;

  /**
   * The cap on the required arrival rate. It is low because Kafka's Java client starts sending a
   * large request far below its average rate.
   */
  static final int MAX_REQUIRED_BYTES_PER_S = 256 << 10;

  static final int MIN_REQUIRED_BYTES_PER_S = 16 << 10;
  static final int RELEASE_TIMEOUT_MS = 30_000;

  private final Clock clock;
  private final Timers timers;
  private final Map<Holder, Progress> holders = new LinkedHashMap<>();
  private long pressure; // the sequence number of the current period of memory pressure
  private boolean checking;

  HeldFrames(Clock clock, Timers timers) {
    this.clock = clock;
    this.timers = timers;
  }

  /** A connection that may hold frames. */
  interface Holder {
    /** True while frames of this connection are in memory, whole or in part. */
    boolean holdsFrames();

    /**
     * True while progress depends on the peer: it has to send more of a frame, or to read its
     * responses.
     */
    boolean isReceivingFrame();

    /** The announced size of the incomplete frame; 0 if there is none. */
    int unfinishedFrameBytes();

    long receivedBytes();

    /** The number of frames that were received and released. */
    long releasedFrames();

    /** Called when the connection is no longer tracked, because it holds no frames. */
    void onUntracked();

    /** Closes the connection, which releases its memory. */
    void closeForHoldingMemory();
  }

  void add(Holder connection) {
    holders.putIfAbsent(connection, new Progress());
  }

  void remove(Holder connection) {
    holders.remove(connection);
  }

  /** Starts the periodic checks, which continue while {@code underPressure} is true. */
  void onPressure(BooleanSupplier underPressure) {
    if (!checking) {
      checking = true;
      pressure++;
      check();
      scheduleCheck(underPressure);
    }
  }

  private void scheduleCheck(BooleanSupplier underPressure) {
    timers.schedule(
        CHECK_INTERVAL_MS,
        () -> {
          checking = underPressure.getAsBoolean();
          if (checking) {
            check();
            scheduleCheck(underPressure);
          }
        });
  }

  private void check() {
    long nowMs = clock.monotonicMs();
    for (Map.Entry<Holder, Progress> held : new ArrayList<>(holders.entrySet())) {
      Holder connection = held.getKey();
      if (!connection.holdsFrames()) {
        connection.onUntracked();
        holders.remove(connection);
      } else if (held.getValue().isStuck(connection, nowMs, pressure)) {
        connection.closeForHoldingMemory();
      }
    }
  }

  /** A connection's progress at the last check. */
  private static final class Progress {
    private long pressure;
    private long checkedMs;
    private long receivedBytes;
    private long releasedFrames;
    private long releasedMs;
    private long receivingMs;
    private long creditBytes;

    boolean isStuck(Holder connection, long nowMs, long currentPressure) {
      boolean isFirstCheck = pressure != currentPressure;
      boolean stuck = !isFirstCheck && isBehind(connection, nowMs);
      if (isFirstCheck || connection.releasedFrames() != releasedFrames) {
        releasedMs = nowMs;
        receivingMs = 0;
        creditBytes = 0;
      }
      pressure = currentPressure;
      checkedMs = nowMs;
      receivedBytes = connection.receivedBytes();
      releasedFrames = connection.releasedFrames();
      return stuck;
    }

    private boolean isBehind(Holder connection, long nowMs) {
      if (connection.releasedFrames() != releasedFrames) {
        return false;
      }
      if (connection.isReceivingFrame()) {
        long bytesPerS =
            Math.max(
                MIN_REQUIRED_BYTES_PER_S,
                Math.min(
                    MAX_REQUIRED_BYTES_PER_S,
                    connection.unfinishedFrameBytes() / RECEIVE_TIMEOUT_S));
        // A late check means that this shard was stalled, which also held up the peer, so count at
        // most one interval.
        long elapsedMs = Math.min(nowMs - checkedMs, CHECK_INTERVAL_MS);
        long surplusBytes =
            connection.receivedBytes() - receivedBytes - bytesPerS * elapsedMs / 1000;
        creditBytes = Math.min(creditBytes + surplusBytes, bytesPerS * MAX_PAUSE_MS / 1000);
        receivingMs += elapsedMs;
        return creditBytes < 0 || receivingMs > RECEIVE_TIMEOUT_S * 1000L;
      }
      return nowMs - releasedMs >= RELEASE_TIMEOUT_MS;
    }
  }
}
