package dev.tidemark.membership;

import dev.tidemark.config.LifecycleConfig;
import dev.tidemark.metadata.BrokerControlConfig;
import org.apache.kafka.image.MetadataDelta;

/**
 * Decides when the next periodic heartbeat is due. Brokers align their heartbeats, so that one
 * metadata record acknowledges all of them. When a broker sees the record that acknowledges other
 * brokers' heartbeats, it restarts its own interval, and so sends its next heartbeat together with
 * them. The gap between heartbeats never exceeds two intervals or half a lease. Times are from the
 * monotonic clock.
 */
final class HeartbeatSchedule {
  private static final long NONE = Long.MIN_VALUE;

  private final long intervalMs;
  private long maxGapMs;
  private long sentMs;
  private long dueMs = NONE;

  HeartbeatSchedule(LifecycleConfig config) {
    intervalMs = config.heartbeatIntervalMs();
    onSession(config.sessionTimeoutMs());
  }

  /** Applies the session timeout: the shorter of this broker's and its controller's. */
  final void onSession(long sessionMs) {
    maxGapMs = Math.min(2 * intervalMs, BrokerControlConfig.leaseMs(sessionMs) / 2);
  }

  /** Whether the delta changes nothing, as for a record that only acknowledges heartbeats. */
  static boolean isAckOnly(MetadataDelta delta) {
    return delta.featuresDelta() == null
        && delta.clusterDelta() == null
        && delta.topicsDelta() == null
        && delta.configsDelta() == null
        && delta.clientQuotasDelta() == null
        && delta.producerIdsDelta() == null
        && delta.aclsDelta() == null
        && delta.scramDelta() == null
        && delta.delegationTokenDelta() == null;
  }

  /** Records that a heartbeat was sent. No other is due until it has a response. */
  void onSent(long nowMs) {
    sentMs = nowMs;
    dueMs = NONE;
  }

  /** Sets when the next periodic heartbeat is due. */
  void setDue(long atMs) {
    dueMs = atMs;
  }

  /** Clears the due time: the next heartbeat is not periodic and must not be postponed. */
  void clearDue() {
    dueMs = NONE;
  }

  /**
   * Whether to postpone the next heartbeat to align it with those that were just acknowledged. A
   * broker aligns only with heartbeats that closely follow its own; otherwise brokers could keep
   * postponing for each other without ever aligning.
   */
  boolean shouldPostpone(long nowMs) {
    return dueMs != NONE && alignedDueMs(nowMs) > dueMs && nowMs - sentMs <= 2 * intervalMs / 3;
  }

  /**
   * When the brokers that were just acknowledged will send again, capped by the maximum gap; {@code
   * nowMs} if that gap has already passed.
   */
  long alignedDueMs(long nowMs) {
    return Math.max(nowMs, Math.min(nowMs + intervalMs, sentMs + maxGapMs));
  }
}
