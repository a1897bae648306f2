package dev.tidemark.replica.fetch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The partitions of a session whose records for an out-of-sync follower are waiting because the leader quota is exceeded (KIP-73). They are not read until the throttle time ends, so they add no cost to a fetch. */
final class WithheldPartitions {
  private final ReplicationThrottle throttle;
  private final Set<ServedPartition> partitions = new LinkedHashSet<>();
  private long seenChanges;

  WithheldPartitions(ReplicationThrottle throttle) {
    this.throttle = throttle;
  }

  boolean isEmpty() {
    return partitions.isEmpty();
  }

  void add(ServedPartition partition) {
    if (partitions.isEmpty()) {
      seenChanges = throttle.changes();
    }
    partition.withheld = true;
    partitions.add(partition);
  }

  void remove(ServedPartition partition) {
    if (partition.withheld) {
      partition.withheld = false;
      partitions.remove(partition);
    }
  }

  /** Releases all partitions, in insertion order, once the quota allows it or the throttle config has changed. */
  void release(long nowMs, Consumer<ServedPartition> to) {
    if (partitions.isEmpty() || (throttle.isUsedUp(nowMs) && throttle.changes() == seenChanges)) {
      return;
    }
    List<ServedPartition> released = new ArrayList<>(partitions);
    clear();
    released.forEach(to);
  }

  void clear() {
    partitions.forEach(partition -> partition.withheld = false);
    partitions.clear();
  }
}
