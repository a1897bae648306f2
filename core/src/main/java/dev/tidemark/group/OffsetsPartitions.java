package dev.tidemark.group;

import dev.tidemark.log.TransactionGuard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The partitions of {@code __consumer_offsets} and {@code __share_group_state} that this broker
 * leads, as their coordinators use them. Owned by the data shard.
 */
public interface OffsetsPartitions {
  /**
   * Appends the batches in {@code records}, from position to limit, in the current leader epoch,
   * and returns the new log end offset. Offsets are assigned, and the bytes are copied before this
   * returns. Listeners are notified of a new high watermark only afterwards. Throws Kafka's
   * exceptions, such as those for NOT_LEADER_OR_FOLLOWER and NOT_ENOUGH_REPLICAS.
   */
  long append(
      TopicPartition partition,
      ByteBuffer records,
      @Nullable TransactionGuard guard,
      short transactionVersion);

  /**
   * Returns whether the next {@link #append} should wait for a segment roll. If so, {@code action}
   * runs after the roll.
   */
  boolean awaitRoll(TopicPartition partition, Runnable action);

  /**
   * The error with which a non-transactional {@link #append} would be rejected now, or {@code
   * NONE}.
   */
  Errors appendError(TopicPartition partition);

  /** An upper bound on the pending offsets that a marker would end; 0 if it would be rejected. */
  long offsetsEndedByMarker(
      TopicPartition partition,
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      boolean isVersion2);

  /**
   * Before a transactional append, asks the transaction coordinator to verify that the partition is
   * in the transaction, or to add it. {@code done} receives the guard for the append, which may be
   * null, and the error.
   */
  void verifyTransaction(
      TopicPartition partition,
      String transactionalId,
      long producerId,
      short producerEpoch,
      int requestVersion,
      BiConsumer<@Nullable TransactionGuard, Errors> done);

  /**
   * Copies complete batches from {@code startOffset} into a buffer that the caller owns. The result
   * exceeds {@code maxBytes} only if it is a single batch. It is empty at the log end offset, and
   * null if this broker is not the leader.
   */
  @Nullable ByteBuffer read(TopicPartition partition, long startOffset, int maxBytes)
      throws IOException;

  /**
   * Runs {@code action} once a {@link #read} with the same arguments would not block on the disk,
   * which is often immediately.
   */
  void prefetch(TopicPartition partition, long startOffset, int maxBytes, Runnable action);

  /** Raises the log start offset, if this broker is the leader. Throws Kafka's exceptions. */
  void deleteRecords(TopicPartition partition, long startOffset);

  /** The log start offset, or -1 if this broker is not the leader. */
  long logStartOffset(TopicPartition partition);

  /** The high watermark, or -1 if this broker is not the leader. */
  long highWatermark(TopicPartition partition);

  /** The log end offset, or -1 if this broker is not the leader. */
  long logEndOffset(TopicPartition partition);

  /** Calls {@code listener} with every new high watermark of the partition from now on. */
  void addHighWatermarkListener(TopicPartition partition, HighWatermarkListener listener);

  void removeHighWatermarkListener(TopicPartition partition, HighWatermarkListener listener);

  /** Receives a partition's new high watermark, on the data shard and never within an append. */
  @FunctionalInterface
  interface HighWatermarkListener {
    void onHighWatermark(TopicPartition partition, long highWatermarkExclusive);
  }
}
