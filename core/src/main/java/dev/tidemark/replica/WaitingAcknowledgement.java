package dev.tidemark.replica;

import org.apache.kafka.common.protocol.Errors;

/** A producer's batch that is appended and not yet acknowledged. */
public interface WaitingAcknowledgement {
  /**
   * Called once on the partition's shard, with {@link Errors#NONE} if the batch is as durable as
   * required.
   */
  void onAcknowledged(Errors error);
}
