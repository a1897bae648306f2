package dev.tidemark.repair.compare;

import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.log.common.LogId;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.ReplicaMarks;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes {@link PeerCall}s on the followers of one shard. Owned by that shard. */
public final class FollowerCalls {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerCalls.class);

  private final Partitions partitions;
  private final LocalDigests digests;
  private final Withdrawals withdrawals;

  FollowerCalls(Partitions partitions, LocalDigests digests, Withdrawals withdrawals) {
    this.partitions = partitions;
    this.digests = digests;
    this.withdrawals = withdrawals;
  }

  /** Calls back once, possibly immediately. */
  void serve(int leaderId, PeerCall call, Consumer<PeerCall.Result> callback) {
    LogId id = call.id();
    if (!(partitions.role(id.topicId(), id.partition()) instanceof PartitionFollower follower)
        || follower.leaderId() != leaderId
        || follower.leaderEpoch() != call.leaderEpoch()) {
      callback.accept(PeerCall.Result.none(Status.UNAVAILABLE));
    } else if (!(call.operation() instanceof PeerCall.Digest digest)) {
      apply(follower, call.operation());
      partitions.markChanged(follower.log().id());
      callback.accept(reply(follower, RangeDigest.of(Status.OK)));
    } else if (follower.isTruncating() || follower.marks().awaitsStoredCopy()) {
      callback.accept(PeerCall.Result.none(Status.UNAVAILABLE));
    } else if (digest.query().kind() == DigestQuery.Kind.LIVE_RECORDS
        || digest.query().kind() == DigestQuery.Kind.LIVE_AND_KEYLESS_RECORDS) {
      // A leader of 0.2.0 skips a deleted range. With any other status it would never admit this
      // follower.
      Status status = follower.marks().differs() ? Status.UNAVAILABLE : Status.DELETED;
      callback.accept(reply(follower, RangeDigest.of(status, digest.query().endOffset(), -1)));
    } else {
      digests.digest(follower, digest.query(), result -> callback.accept(reply(follower, result)));
    }
  }

  private static PeerCall.Result reply(PartitionFollower follower, RangeDigest digest) {
    ReplicaMarks marks = follower.marks();
    return new PeerCall.Result(
        digest, marks.verifiedOffset(), marks.generation(), marks.differs(), marks.copied());
  }

  private void apply(PartitionFollower follower, PeerCall.Operation operation) {
    ReplicaMarks marks = follower.marks();
    switch (operation) {
      case PeerCall.Confirm confirm -> marks.onMatch(confirm.range());
      case PeerCall.ConfirmCopy copy -> marks.onAllMatchBelow(copy.endOffset());
      case PeerCall.Differs differs -> {
        marks.onDifference(differs.offset());
        if (differs.withdraws()) {
          // Checkpoint first, or a crash would let the replica rejoin with its old verified offset.
          int epoch = follower.leaderEpoch();
          follower.afterCheckpoint(() -> withdrawals.add(follower.log().id(), epoch, List.of()));
        }
      }
      case PeerCall.Discard discard -> {
        if (discard.generation() == marks.generation()) {
          marks.nextGeneration();
          marks.onDifference(discard.offset());
          discard(follower, discard.offset());
        }
      }
      case PeerCall.Digest _ -> {} // changes nothing
    }
  }

  private void discard(PartitionFollower follower, long offset) {
    LogId id = follower.log().id();
    if (withdrawals.isElectable(id)) {
      return; // the leader retries, and the local metadata will have caught up by then
    }
    LOG.error(
        "[Partition {}] A majority of the replicas has different records from offset {} on, or the leader has records that this replica deleted too early. This replica keeps its own as a lost tail and copies theirs",
        id,
        offset);
    try {
      // The request's handler would hide a truncation that never ends.
      follower.log().status().guard("truncation", () -> follower.discardFrom(offset));
    } catch (IOException e) {
      LOG.error("[Partition {}] Cannot truncate to {}: {}", id, offset, e.getMessage());
    }
  }
}
