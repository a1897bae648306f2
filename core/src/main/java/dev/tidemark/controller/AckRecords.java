package dev.tidemark.controller;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.liveness.HeartbeatAcks;
import dev.tidemark.controller.loop.DecisionLoop;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.metadata.NoOpRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * Appends a NoOpRecord for the heartbeats that wait for a commit, unless another record is appended
 * first. One record covers all waiting heartbeats, so the earliest deadline applies to all of them.
 */
final class AckRecords {
  private final DecisionLoop loop;
  private final HeartbeatAcks acks;
  private final Clock clock;
  private final Timers timers;
  private Timers.@Nullable Timer timer;
  private long dueMs = Long.MAX_VALUE;
  private long nextTickMs = Long.MIN_VALUE;

  AckRecords(DecisionLoop loop, HeartbeatAcks acks, Clock clock, Timers timers) {
    this.loop = loop;
    this.acks = acks;
    this.clock = clock;
    this.timers = timers;
  }

  /** Makes sure that a record is appended for the waiting heartbeats within {@code delayMs}. */
  void appendWithin(long delayMs) {
    long atMs = clock.monotonicMs() + delayMs;
    if (atMs >= dueMs) {
      return;
    }
    if (timer != null) {
      timer.cancel();
    }
    dueMs = atMs;
    timer = timers.schedule(delayMs, this::append);
  }

  /**
   * The shortest delay that keeps consecutive NoOpRecords {@link ClusterControl#ACK_TICK_MS} apart.
   */
  long minDelayMs() {
    long nowMs = clock.monotonicMs();
    return Math.max(nowMs, nextTickMs) - nowMs;
  }

  private void append() {
    timer = null;
    dueMs = Long.MAX_VALUE;
    nextTickMs = clock.monotonicMs() + ClusterControl.ACK_TICK_MS;
    Function<MetadataImage, Decision<Boolean>> noOp =
        image ->
            acks.needsRecord()
                ? new Decision<>(
                    List.of(new ApiMessageAndVersion(new NoOpRecord(), (short) 0)), true)
                : Decision.of(true);
    if (acks.needsRecord()) {
      loop.decideIfIdle(noOp, new ClusterControl.LoggingReply<>());
    }
  }
}
