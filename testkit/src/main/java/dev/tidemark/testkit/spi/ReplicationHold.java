package dev.tidemark.testkit.spi;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * A hold on replication updates between nodes. All brokers share the instance, each on its own
 * thread.
 */
public sealed interface ReplicationHold {
  /** How often an update was withheld. */
  AtomicInteger times();

  /** Withholds the leaders' ISR changes from the controller. */
  record OfIsrChanges(AtomicInteger times) implements ReplicationHold {}

  /** Withholds fetch offsets beyond {@code endOffset} from the leader of this epoch. */
  record OfHighWatermark(
      String topic, int partition, int leaderEpoch, long endOffset, AtomicInteger times)
      implements ReplicationHold {}
}
