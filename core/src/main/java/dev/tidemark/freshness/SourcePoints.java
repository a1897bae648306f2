package dev.tidemark.freshness;

import dev.tidemark.replica.PartitionLeader;
import java.util.function.LongConsumer;

/** Gets read points from the sources of one shard's mirrors. */
@FunctionalInterface
public interface SourcePoints {
  /**
   * Requests the source's high watermark, in a source epoch in which the mirror's log is known to
   * match. {@code done} gets it in a later event, or -1 after a failure. It never runs if a later
   * request replaces this one before it is sent, or if the leader epoch ends.
   */
  void request(PartitionLeader mirror, boolean round, LongConsumer done);
}
