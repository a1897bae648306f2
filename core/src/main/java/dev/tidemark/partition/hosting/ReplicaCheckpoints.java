package dev.tidemark.partition.hosting;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.ShardCheckpoint;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.ReplicaMarks;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The checkpoint of one log directory, as its replicas use it. */
record ReplicaCheckpoints(ShardCheckpoint file, Partitions partitions)
    implements dev.tidemark.replica.Checkpoints {
  @Override
  public void lower(
      PartitionLog log, long startOffset, long endOffset, Consumer<@Nullable Throwable> done) {
    file.lower(
        log.id(),
        startOffset,
        endOffset,
        failure -> {
          partitions.markChanged(log.id()); // even if the truncation is canceled
          done.accept(failure);
        });
  }

  @Override
  public void persistLogStart(PartitionLog log, Runnable done) {
    partitions.markChanged(log.id());
    partitions.checkpointRequests().add(done);
  }

  @Override
  public void restore(PartitionLog log, ReplicaMarks marks) {
    LogDirCheckpoint.Entry known = file.entry(log.id());
    if (known == null) {
      return;
    }
    // A higher log start offset indicates lost segments only after a clean shutdown. After a crash,
    // retention may have advanced it since the checkpoint.
    boolean hasLostStart =
        known.verifiedOffset() < known.logStartOffset()
            || (file.isFromCleanShutdown()
                && known.summary() != null
                && known.logStartOffset() < log.logStartOffset());
    if (hasLostStart) {
      marks.onStartLost(Math.min(known.verifiedOffset(), known.logStartOffset()));
    } else {
      marks.restore(known.verifiedOffset(), known.differenceOffset());
    }
  }
}
