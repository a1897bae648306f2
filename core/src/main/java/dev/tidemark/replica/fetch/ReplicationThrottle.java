package dev.tidemark.replica.fetch;

import dev.tidemark.log.common.LogId;
import java.util.HashMap;
import java.util.Map;

/**
 * A broker's leader or follower replication throttle (KIP-73): a quota, and the partitions that it
 * applies to. It has no effect without a limit or without partitions. Owned by the data shard;
 * callers pass the time.
 */
public final class ReplicationThrottle {
  private final ReplicationQuota quota;
  private final Map<String, ThrottledReplicas> byTopic = new HashMap<>();
  private long changes;

  /** Creates a throttle without a limit. */
  public ReplicationThrottle(QuotaWindow window) {
    this(new ReplicationQuota(window));
  }

  private ReplicationThrottle(ReplicationQuota quota) {
    this.quota = quota;
  }

  /** A throttle for one more shard, which counts against the same quota. Callable on any shard. */
  public ReplicationThrottle forShard() {
    return new ReplicationThrottle(quota);
  }

  /** Sets the limit, 0 or more; {@code Long.MAX_VALUE} removes it. */
  public void bytesPerSecond(long limit) {
    quota.bytesPerSecond(limit);
    changes++;
  }

  /** Sets the throttled partitions of a topic. */
  public void replicas(String topic, ThrottledReplicas replicas) {
    if (replicas.isEmpty()) {
      byTopic.remove(topic);
    } else {
      byTopic.put(topic, replicas);
    }
    changes++;
  }

  /** The number of config changes so far. */
  long changes() {
    return changes;
  }

  /** Whether the throttle applies to the partition. */
  boolean isThrottled(LogId id) {
    if (byTopic.isEmpty()) {
      return false; // the common case
    }
    ThrottledReplicas replicas = byTopic.get(id.topic());
    return replicas != null && replicas.contains(id.partition());
  }

  /** Counts the bytes that a throttled partition has sent or fetched. */
  void record(long nowMs, long bytes) {
    quota.record(nowMs, bytes);
  }

  /** Whether throttled partitions must wait. */
  boolean isQuotaExceeded(long nowMs) {
    return quota.isExceeded(nowMs);
  }

  /** How long throttled partitions must wait; 0 if the quota is not exceeded. */
  long throttleTimeMs(long nowMs) {
    return quota.throttleTimeMs(nowMs);
  }
}
