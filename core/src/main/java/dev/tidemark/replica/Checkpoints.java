package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A replica's access to the checkpoint of its log directory. */
@FunctionalInterface
public interface Checkpoints {
  /** For replicas that have no checkpoint. */
  Checkpoints NONE = (log, startOffset, endOffset, done) -> done.accept(null);

  /**
   * Lowers the checkpoint before the log is truncated to {@code endOffset}, exclusive. {@code done}
   * runs on the shard with the failure, or with null once no durable checkpoint claims a longer
   * log. The caller must truncate within {@code done}.
   *
   * <p>After a crash, a recovery point above the log end offset would look like damage. A cleaner
   * offset above it would let newly appended tombstones be removed before the values that they
   * delete.
   *
   * @param startOffset the limit for the log start offset, at least {@code endOffset}
   */
  void lower(
      PartitionLog log, long startOffset, long endOffset, Consumer<@Nullable Throwable> done);

  /** Restores the checkpointed comparison results of a log that has just been opened. */
  default void restore(PartitionLog log, ReplicaMarks marks) {}

  /**
   * Runs {@code done} on the shard once the log's current start offset is durable. The default is
   * for replicas that have no checkpoint.
   */
  default void persistLogStart(PartitionLog log, Runnable done) {
    done.run();
  }
}
