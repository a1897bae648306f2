package dev.tidemark.partition.request;

import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/** Receives the outcome of an append, on the caller's shard. */
public interface AppendListener {
  /**
   * The batch was appended or rejected, and its buffer is no longer used.
   *
   * @param awaitsAck whether {@link #onAcknowledged} follows; {@code result} is provisional until
   *     then
   */
  void onResult(PartitionProduceResponse result, boolean awaitsAck);

  /**
   * The batch is as durable as {@code acks} requires ({@code NONE}), or that cannot be guaranteed.
   */
  void onAcknowledged(Errors error);

  /**
   * Called instead of {@link #onResult} if the append throws after the router's method has
   * returned.
   */
  void onFailure(RuntimeException cause);

  /**
   * The batch may be in the log, whatever error follows. Called before {@link #onResult}, and only
   * for a caller on the partition's own shard.
   */
  default void onMayBeWritten() {}

  /** Reports the time that another shard spent on the batch. Called before {@link #onResult}. */
  default void onRemoteWork(long ns) {}

  /** Whether {@link #onResult} may start further appends, as it does for a connection. */
  default boolean startsFurtherAppends() {
    return true;
  }

  /** True once the client is gone. A batch in background validation is then dropped. */
  boolean isCancelled();
}
