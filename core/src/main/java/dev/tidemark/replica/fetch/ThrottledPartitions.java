package dev.tidemark.replica.fetch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The partitions of a fetch session whose records are withheld from an out-of-sync follower because
 * the leader quota is exceeded (KIP-73). They are not read until the throttle time ends, so they
 * add no cost to a fetch.
 */
final class ThrottledPartitions {
  private final ReplicationThrottle throttle;
  private final Set<SessionPartition> partitions = new LinkedHashSet<>();
  private long seenChanges;

  ThrottledPartitions(ReplicationThrottle throttle) {
    this.throttle = throttle;
  }

  boolean isEmpty() {
    return partitions.isEmpty();
  }

  void add(SessionPartition partition) {
    if (partitions.isEmpty()) {
      seenChanges = throttle.changes();
    }
    partition.throttled = true;
    partitions.add(partition);
  }

  void remove(SessionPartition partition) {
    if (partition.throttled) {
      partition.throttled = false;
      partitions.remove(partition);
    }
  }

  /**
   * Releases all partitions, in insertion order, once the quota allows it or the throttle config
   * has changed.
   */
  void release(long nowMs, Consumer<SessionPartition> consumer) {
    if (partitions.isEmpty()
        || (throttle.isQuotaExceeded(nowMs) && throttle.changes() == seenChanges)) {
      return;
    }
    List<SessionPartition> released = new ArrayList<>(partitions);
    clear();
    released.forEach(consumer);
  }

  void clear() {
    partitions.forEach(partition -> partition.throttled = false);
    partitions.clear();
  }
}
