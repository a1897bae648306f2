package dev.tidemark.partition;

import org.jspecify.annotations.Nullable;

/** The partitions that are assigned to this node and that it cannot serve. */
@FunctionalInterface
public interface OfflinePartitions {
  /** For a listener that serves no partitions. */
  OfflinePartitions NONE = (topic, partition) -> null;

  /** A message that names the partition and the cause, or null if it is not offline. */
  @Nullable String offlineReason(String topic, int partition);

  /**
   * Runs {@code action} once it is known which new partitions are offline, or after a timeout of a
   * few seconds.
   */
  default void afterCreation(Runnable action) {
    action.run();
  }
}
