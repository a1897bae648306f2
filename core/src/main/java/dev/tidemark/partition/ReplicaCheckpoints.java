package dev.tidemark.partition;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.ShardCheckpoint;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The checkpoint of one log directory, as its replicas use it. */
record ReplicaCheckpoints(ShardCheckpoint file, Partitions partitions)
    implements dev.tidemark.replica.Checkpoints {
  @Override
  public void lower(PartitionLog log, long endOffset, Consumer<@Nullable Throwable> done) {
    file.lower(
        log.id(),
        endOffset,
        failure -> {
          partitions.noteChanged(log.id()); // also if the truncation is cancelled
          done.accept(failure);
        });
  }

  @Override
  public void persistLogStart(PartitionLog log, Runnable done) {
    partitions.noteChanged(log.id());
    partitions.checkpointRequests().add(done);
  }
}
