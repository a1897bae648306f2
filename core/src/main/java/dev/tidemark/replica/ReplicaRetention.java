package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a replica's old segments. Only a leader applies the topic's retention; other replicas
 * delete what is below the log start offset that a leader has sent. See
 * docs/internals/decisions/0045-only-a-leader-deletes.md. Runs on the replica's shard.
 */
public final class ReplicaRetention {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRetention.class);

  private interface Deletion {
    /** Returns the number of deleted segments. */
    int run() throws IOException, LogOffsetOutOfRangeException;
  }

  private ReplicaRetention() {}

  /**
   * Deletes what is due. Without {@code mayExpire}, a leader deletes only what a follower would.
   */
  public static void apply(PartitionReplica replica, boolean mayExpire) {
    if (replica instanceof PartitionLeader leader && mayExpire) {
      run(leader, () -> applyPolicy(leader));
    } else {
      deleteBelowStart(replica, replica.highWatermark());
    }
  }

  /**
   * Raises the log start offset past expired records, also inside a segment, if they are committed.
   */
  public static void expireBelow(PartitionLeader leader, long offset) {
    if (!leader.isStopped() && offset <= leader.highWatermark()) {
      run(
          leader,
          () -> {
            leader.deleteRecordsBelow(offset);
            return 0;
          });
    }
  }

  /** Deletes the segments below the log start offset that end at or below {@code endOffset}. */
  static void deleteBelowStart(PartitionReplica replica, long endOffset) {
    if (replica.isStopped()) {
      return;
    }
    run(
        replica,
        () ->
            replica
                .log()
                .retention()
                .deleteSegmentsBelowStart(Math.min(endOffset, replica.highWatermark())));
    if (replica.log().rolls().isRolling()) {
      replica.log().rolls().afterRoll(() -> deleteBelowStart(replica, endOffset));
    }
  }

  private static int applyPolicy(PartitionLeader leader)
      throws IOException, LogOffsetOutOfRangeException {
    PartitionLog log = leader.log();
    long highWatermark = leader.highWatermark();
    long startBefore = log.logStartOffset();
    try {
      int deleted = log.retention().deleteOldSegments(highWatermark);
      // On full disks, the commit that retention waits for would in turn wait for retention.
      if (highWatermark < log.logEndOffset()
          && leader.mayAwaitDiskSpace()
          && log.retention().retentionAwaitsCommit(highWatermark)) {
        leader.deleteRecordsBelow(highWatermark);
        LOG.info(
            "[Log partition={}, dir={}] Incremented log start offset to {} due to retention; the rest of the segment is not committed yet",
            log.id(),
            log.dir().path(),
            highWatermark);
      }
      return deleted;
    } finally {
      if (log.logStartOffset() > startBefore) {
        leader.announceRemovals();
      }
    }
  }

  private static void run(PartitionReplica replica, Deletion deletion) {
    PartitionLog log = replica.log();
    try {
      int deleted = deletion.run();
      if (deleted > 0) {
        LOG.info(
            log.config().isTiered()
                ? "[Log partition={}, dir={}] Deleting {} local segments that are uploaded or expired; incremented local log start offset to {}"
                : "[Log partition={}, dir={}] Deleting {} segments due to retention; incremented log start offset to {}",
            log.id(),
            log.dir().path(),
            deleted,
            log.logStartOffset());
      }
    } catch (IOException | LogOffsetOutOfRangeException e) {
      LOG.warn("Retention of {} failed and will be retried: {}", log.id(), e.getMessage());
    }
    replica.deleteRemovedFiles();
  }
}
