package dev.tidemark.partition;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.CheckpointFiles;
import java.io.IOException;

/** The checkpoint of one log directory, as its replicas use it. */
record ReplicaCheckpoints(CheckpointFiles file, Partitions partitions)
    implements dev.tidemark.replica.Checkpoints {
  @Override
  public void lower(PartitionLog log, long endOffset) throws IOException {
    file.lower(log.id(), endOffset);
  }

  @Override
  public void persistLogStart(PartitionLog log, Runnable done) {
    partitions.noteChanged(log.id());
    partitions.checkpointRequests().add(done);
  }
}
