package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the broker has written down of its logs beside them. */
@FunctionalInterface
public interface Checkpoints {
  /** For owners that keep no checkpoint. */
  Checkpoints NONE = (log, endOffset, done) -> done.accept(null);

  /**
   * The log is about to end at {@code endOffset}, exclusive, and must be truncated within {@code
   * done}. That runs on the shard with the failure, or with null once no durable checkpoint claims
   * more of the log: after a crash a recovery point above the end would pass for damage, and an
   * offset of the cleaner above it would let tombstones that are appended next go before the values
   * they delete.
   */
  void lower(PartitionLog log, long endOffset, Consumer<@Nullable Throwable> done);

  /** Gives a log that has just been opened what the checkpoint knows of its comparisons. */
  default void restore(PartitionLog log, ReplicaMarks marks) {}

  /**
   * Runs {@code done} on the shard once the log's current start offset survives a crash. The
   * default is for owners that keep no checkpoint.
   */
  default void persistLogStart(PartitionLog log, Runnable done) {
    done.run();
  }
}
