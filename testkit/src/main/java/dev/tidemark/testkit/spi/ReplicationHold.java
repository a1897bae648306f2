package dev.tidemark.testkit.spi;

import java.util.concurrent.atomic.AtomicInteger;

/** Something that brokers keep from each other. They share it, each on its own thread. */
public sealed interface ReplicationHold {
  /** How often something was kept back. */
  AtomicInteger times();

  /** The controller hears of no ISR that a leader proposes. */
  record OfIsrChanges(AtomicInteger times) implements ReplicationHold {}

  /** The leader of that epoch hears of no follower whose log ends beyond {@code endOffset}. */
  record OfHighWatermark(
      String topic, int partition, int leaderEpoch, long endOffset, AtomicInteger times)
      implements ReplicationHold {}
}
