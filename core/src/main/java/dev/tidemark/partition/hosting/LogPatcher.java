package dev.tidemark.partition.hosting;

import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.logdir.LogDirectory;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;

/** Replaces the damaged batches or segments of a closed log with its leader's. */
@FunctionalInterface
public interface LogPatcher {
  /**
   * A log to repair.
   *
   * @param isCondemned whether it has damage that no batches fit, and that recovery would miss
   * @param leader the partition's leader, or -1 to end the repair
   */
  record Target(
      LogId id, LogDirectory logDir, LogDirWork work, boolean isCondemned, IntSupplier leader) {}

  /**
   * Uses the directory until {@code onDone} has run on the shard.
   *
   * @param onDone gets true if a repair is durable. The log may have other damage
   */
  void patch(Target target, Consumer<Boolean> onDone);

  /**
   * Calls back, possibly immediately, with the size of the leader's log: 0 if its release reports
   * none, and -1 if it is unavailable. A later call for the same log and leader may replace this
   * one.
   */
  default void measure(LogId id, int leaderId, LongConsumer onSize) {
    onSize.accept(0);
  }
}
