package dev.tidemark.partition.hosting;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Overwrites the damaged batches of a closed log with its leader's. */
@FunctionalInterface
public interface LogPatcher {
  /**
   * Uses the directory until {@code onDone} has run on the shard.
   *
   * @param leader the partition's leader, or -1 to end the repair
   * @param onDone gets true if a patch is durable. The log may have other damage
   */
  void patch(
      LogId id, Directory dir, Background background, IntSupplier leader, Consumer<Boolean> onDone);
}
