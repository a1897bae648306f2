package dev.tidemark.partition.move;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** Moves of partitions between this broker's log directories (KIP-113). */
public interface LogDirMoveAccess {
  /** Starts moving a partition to the log directory at {@code path}, or returns an error. */
  Errors move(String topic, int partition, String path);

  /** The moves in progress. */
  List<FutureReplica> futureReplicas();

  /**
   * A copy that has not caught up yet.
   *
   * @param path the target log directory
   * @param offsetLag how many offsets the copy is behind
   */
  record FutureReplica(
      String topic, int partition, String path, long sizeInBytes, long offsetLag) {}
}
