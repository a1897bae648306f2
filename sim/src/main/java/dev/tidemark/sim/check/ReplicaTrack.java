package dev.tidemark.sim.check;

import dev.tidemark.log.EpochStart;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.replica.LostTails;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A replica as it was after the last event of its node. */
final class ReplicaTrack {
  final HostedReplica replica;
  final PartitionLog log;
  final PartitionTruth truth;

  /** A committed reassignment has removed it, so its node will delete the log. */
  boolean isMovedAway;

  private final @Nullable TransactionalLog model;
  private long modelledHighWatermark = -1;
  private @Nullable PartitionLeader leader;
  private int leaderEpoch = -1;
  private int partitionEpoch = -1;
  private long highWatermark = -1;
  private long endOffset = -1;

  /** The log end offset, or the one before if the last change was a truncation. */
  long endBeforeTruncation = -1;

  private boolean serving;
  private boolean differed;
  private List<EpochStart> epochs = List.of();
  private int latestEpoch = -1;

  ReplicaTrack(HostedReplica replica, PartitionTruth truth, @Nullable TransactionalLog model) {
    this.model = model;
    this.replica = replica;
    this.log = replica.log();
    this.truth = truth;
  }

  /** Up to where other replicas surely have what this one has. */
  long safeEndOffset() {
    return truth.isPromised() ? replica.highWatermark() : 0;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Notes how it is now, and tells {@code checks} what has changed. */
  void look(ClusterChecks checks, int nodeId, boolean mayServe) {
    PartitionLeader leads = replica.leader();
    if (leads != null) {
      lookAtLeader(checks, nodeId, leads);
    }
    leader = leads;
    long end = log.logEndOffset();
    if (replica.role() != null && log.failure() == null && replica.highWatermark() > end) {
      checks.violation(
          Invariant.HIGH_WATERMARK_WITHIN_LOG,
          "%s on node %d ends at %d, and takes what is below %d for committed"
              .formatted(log.id(), nodeId, end, replica.highWatermark()));
    }
    if (model != null
        && replica.role() != null
        && log.failure() == null
        && (end != endOffset || replica.highWatermark() != modelledHighWatermark)) {
      modelledHighWatermark = replica.highWatermark();
      model.onReplica(nodeId, log, modelledHighWatermark);
    }
    if (end != endOffset) {
      endBeforeTruncation = Math.max(end, endOffset);
    }
    if (end < endOffset || endOffset < 0) {
      checks.onShorter(this);
    }
    // A replica that missed a tombstone is emptied without a lost tail: the others have its
    // records.
    boolean isCopiedAgain =
        end < endOffset && log.sizeInBytes() == 0 && endOffset < checks.purgedEndOffset(log.id());
    if (end < endOffset && (end == 0 || end > log.logStartOffset()) && !isCopiedAgain) {
      requireListed(checks, nodeId, end);
    }
    if (log.latestEpoch() != latestEpoch) {
      latestEpoch = log.latestEpoch();
      epochs = log.epochStarts();
    }
    endOffset = end;
    differed = replica.marks().differs();
    boolean serves = leads != null && mayServe;
    if (serves && !serving) {
      checks.onServing(this, nodeId);
    }
    serving = serves;
    String successor = serves ? truth.serve(nodeId, leaderEpoch) : null;
    if (successor != null) {
      checks.violation(
          Invariant.ONE_LEADER,
          "%s: node %d may answer in leader epoch %d after %s could"
              .formatted(log.id(), nodeId, leaderEpoch, successor));
    }
  }

  private void requireListed(ClusterChecks checks, int nodeId, long newEndOffset) {
    List<LostTailEntry> listed;
    try {
      listed =
          LostTails.listedIn(log.folder()).stream()
              .map(tail -> tail.entry(log.id().topic(), log.id().partition(), nodeId))
              .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long markers =
        epochs.stream()
            .filter(truth.markers::contains)
            .filter(one -> newEndOffset <= one.startOffset() && one.startOffset() < endOffset)
            .count();
    long records = endOffset - newEndOffset - markers;
    // A repair reaches into compacted segments, which have fewer records than offsets.
    boolean isRepair = differed && log.settings().compact();
    boolean isListed =
        listed.stream()
            .anyMatch(
                one ->
                    one.endOffset() == endOffset
                        && (isRepair
                            ? one.startOffset() >= newEndOffset && one.records() <= records
                            : one.startOffset() == newEndOffset && one.records() == records));
    if (!isListed && records > 0 && log.failure() == null) {
      checks.violation(
          Invariant.LOST_TAIL_EXACT,
          "%s on node %d was cut from %d to %d, and lists %s"
              .formatted(log.id(), nodeId, endOffset, newEndOffset, listed));
    }
  }

  private void lookAtLeader(ClusterChecks checks, int nodeId, PartitionLeader leads) {
    long now = leads.highWatermark();
    int epoch = leads.leaderEpoch();
    if (leads.partitionEpoch() < partitionEpoch && leads == leader) {
      checks.violation(
          Invariant.MONOTONIC_EPOCHS,
          "%s on node %d was led by partition epoch %d, and is by %d"
              .formatted(log.id(), nodeId, partitionEpoch, leads.partitionEpoch()));
    }
    partitionEpoch = leads.partitionEpoch();
    if (now == highWatermark && leads == leader && epoch == leaderEpoch) {
      return;
    }
    if (epoch < leaderEpoch) {
      checks.violation(
          Invariant.MONOTONIC_EPOCHS,
          "%s on node %d led in epoch %d and leads in %d"
              .formatted(log.id(), nodeId, leaderEpoch, epoch));
    }
    if (leads == leader && now < highWatermark) {
      checks.violation(
          Invariant.MONOTONIC_HIGH_WATERMARK,
          "%s on node %d in leader epoch %d: from %d to %d"
              .formatted(log.id(), nodeId, epoch, highWatermark, now));
    }
    if (epoch != leaderEpoch) {
      checks.onEpochStart(log.id(), nodeId, epoch, leads.epochStartOffset());
    }
    leaderEpoch = epoch;
    highWatermark = now;
    checks.onHighWatermark(this, nodeId, now);
  }
}
