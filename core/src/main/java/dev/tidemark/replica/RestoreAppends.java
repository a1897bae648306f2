package dev.tidemark.replica;

import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.field.RestoreField;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Appends batches from a backup to a leader. They must continue the log without a gap and have no
 * producer, and they get the leader's epoch. Followers therefore see ordinary appends.
 */
public final class RestoreAppends {
  private RestoreAppends() {}

  /**
   * Appends the batches if they start at the log end offset, and else does nothing. So a request
   * can be repeated, also to another leader.
   */
  public static void append(PartitionLeader leader, String restoreId, ByteBuffer batches)
      throws AppendRejectedException, IOException {
    PartitionLog log = leader.log();
    if (!log.config().isRestoring() || !log.config().restoreId().equals(restoreId)) {
      throw new AppendRejectedException(
          Errors.POLICY_VIOLATION,
          "%s of %s names another restore, or none.".formatted(RestoreField.CONFIG, log.id()));
    }
    if (batches.hasRemaining() && (leader.link().isMirror() || leader.commitSlack() > 0)) {
      throw new AppendRejectedException(
          Errors.INVALID_REQUEST,
          log.id() + " is a mirror or uses quorum commit, so other batches take its offsets.");
    }
    if (leader.isUnderMinIsr()) {
      throw new AppendRejectedException(
          Errors.NOT_ENOUGH_REPLICAS, log.id() + " is under its min ISR.");
    }
    if (batches.hasRemaining() && stamp(batches, leader) == log.logEndOffset()) {
      leader.appendMirrored(batches, ArrivalSource.NOW);
    }
  }

  /** Checks the headers and sets their leader epoch. Returns the first offset. */
  private static long stamp(ByteBuffer batches, PartitionLeader leader)
      throws AppendRejectedException {
    BatchHeader batch = new BatchHeader();
    long nextOffset = -1;
    for (int at = batches.position(); at < batches.limit(); at += (int) batch.sizeInBytes()) {
      if (!batch.wrap(batches, at).isComplete()
          || !batch.isPlain()
          || (at > batches.position() && batch.baseOffset() != nextOffset)) {
        throw new AppendRejectedException(
            Errors.INVALID_RECORD,
            "Restored batches for %s must be complete, consecutive and without a producer."
                .formatted(leader.log().id()));
      }
      batch.setLeaderEpoch(leader.leaderEpoch());
      nextOffset = batch.lastOffset() + 1;
    }
    return batch.wrap(batches, batches.position()).baseOffset();
  }
}
