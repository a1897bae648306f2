package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Tracks a replica's state between the events of its node, and checks each change. */
final class ReplicaTracker {
  final int nodeId;
  final HostedReplica replica;
  final PartitionLog log;
  final PartitionModel model;

  /** A committed reassignment has removed the replica, so its node will delete the log. */
  boolean isMovedAway;

  final ReplicaContents contents;

  /** Reads the batches that the replica commits as leader. */
  final SegmentReader commits;

  private @Nullable LogConfig config;
  private long checkedHighWatermark = -1;
  private @Nullable PartitionLeader leader;
  private int leaderEpoch = -1;
  private int partitionEpoch = -1;
  private long highWatermark = -1;
  private long startOffset;
  private long endOffset = -1;

  /** The log end offset, or the previous one if the last change was a truncation. */
  long endBeforeTruncation = -1;

  private boolean serving;
  private boolean differed;
  private List<Long> markerOffsets = List.of();
  private int latestEpoch = -1;
  private LeaderEpochs epochs = new LeaderEpochs();
  private long compactionHorizon;

  ReplicaTracker(
      ClusterNode node, HostedReplica replica, PartitionModel model, Violations violations) {
    this.nodeId = node.id();
    this.replica = replica;
    this.log = replica.log();
    this.model = model;
    this.contents = new ReplicaContents(node, log, model.committed, violations);
    this.commits = contents.reader();
  }

  /** The offset below which other replicas are guaranteed to have this replica's records. */
  long safeEndOffset() {
    return model.mayLoseRecords() ? 0 : replica.highWatermark();
  }

  /** Whether the replica has a role and its log has not failed. */
  boolean serves() {
    return replica.role() != null && log.failure() == null;
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Records the current state, and reports the changes to {@code checks}. */
  void check(ClusterChecks checks, int nodeId, boolean mayServe) {
    if (!log.config().equals(config)) {
      if (config != null && !config.syncBeforeAck() && log.config().syncBeforeAck()) {
        contents.onSyncsEnabled(replica.highWatermark());
      }
      config = log.config();
      model.committed.onConfig(config);
    }
    PartitionLeader currentLeader = replica.leader();
    if (currentLeader != null) {
      checkLeader(checks, nodeId, currentLeader);
    }
    leader = currentLeader;
    long end = log.logEndOffset();
    if (serves() && replica.highWatermark() > end) {
      checks.violation(
          Invariant.HIGH_WATERMARK_WITHIN_LOG,
          "%s on node %d has the LEO %d, below its high watermark %d"
              .formatted(log.id(), nodeId, end, replica.highWatermark()));
    }
    // What a mirror truncates above its high watermark, it gets from its source again.
    boolean isRefilled = model.mirror != null && Math.max(end, startOffset) >= checkedHighWatermark;
    if (serves() && (end != endOffset || replica.highWatermark() != checkedHighWatermark)) {
      checkedHighWatermark = replica.highWatermark();
      if (!model.isUnpredictable()) {
        contents.checkStableOffset(checkedHighWatermark, model.mirror != null);
      }
    }
    if (model.mirror != null
        && currentLeader != null
        && log.epochs().latestEpoch() >= leaderEpoch) {
      checks.violation(
          Invariant.EPOCH_ABOVE,
          "%s on node %d leads in epoch %d with records of epoch %d"
              .formatted(log.id(), nodeId, leaderEpoch, log.epochs().latestEpoch()));
    }
    if (currentLeader != null && end > endOffset && endOffset >= 0 && model.mirror == null) {
      model.committed.onArrived(leaderEpoch, end);
    }
    contents.checkLogStart();
    contents.checkPolicy();
    if (end != endOffset) {
      endBeforeTruncation = Math.max(end, endOffset);
    }
    if (end < endOffset || endOffset < 0) {
      contents.onTruncated();
      checks.onOpenedOrTruncated(this);
    }
    // A replica that missed a tombstone is emptied and records no lost tail, because the other
    // replicas have its records.
    boolean isCopiedAgain =
        end < endOffset && log.sizeInBytes() == 0 && endOffset < checks.purgedEndOffset(log.id());
    boolean hadRecords = startOffset < endOffset;
    if (end < endOffset
        && hadRecords
        && (end == 0 || end > log.logStartOffset())
        && !isCopiedAgain
        && !isRefilled) {
      requireListed(checks, nodeId, Math.max(end, startOffset)); // deleted records are not lost
    }
    if (end != endOffset && log.epochs().latestEpoch() != latestEpoch) {
      latestEpoch = log.epochs().latestEpoch();
      epochs = LeaderEpochs.of(log.epochs().epochStarts());
      markerOffsets = findEpochMarkers();
    }
    compactionHorizon = log.manifest().loaded().compaction().mark().horizon();
    endOffset = end;
    startOffset = log.logStartOffset();
    differed = replica.marks().differs();
    boolean serves = currentLeader != null && mayServe;
    if (serves && !serving) {
      checks.onServing(this, nodeId);
    }
    serving = serves;
    String successor = serves ? model.serve(nodeId, leaderEpoch) : null;
    if (successor != null) {
      checks.violation(
          Invariant.ONE_LEADER,
          "%s: node %d may serve in leader epoch %d after %s could"
              .formatted(log.id(), nodeId, leaderEpoch, successor));
    }
  }

  /** Under quorum commit, a leader starts its epoch with a marker, which is no client's record. */
  private List<Long> findEpochMarkers() {
    List<Long> offsets = new ArrayList<>();
    SegmentReader reader = contents.reader();
    for (EpochStart epoch : log.epochs().epochStarts()) {
      reader.read(
          epoch.startOffset(),
          epoch.startOffset() + 1,
          batch -> {
            if (batch.isControlBatch() && batch.producerId() == RecordBatch.NO_PRODUCER_ID) {
              offsets.add(batch.baseOffset());
            }
          });
    }
    return offsets;
  }

  private void requireListed(ClusterChecks checks, int nodeId, long newEndOffset) {
    List<LostTailEntry> listed;
    try {
      listed =
          LostTails.listedIn(log.dir()).stream()
              .map(tail -> tail.entry(log.id().topic(), log.id().partition(), nodeId))
              .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    long records = recordsFrom(newEndOffset);
    // A repair may truncate into compacted segments, which have fewer records than offsets.
    boolean isRepair = differed && model.committed.isCompacted();
    boolean isListed =
        listed.stream()
            .anyMatch(one ->
                one.endOffset() == endOffset
                    && (isRepair
                        ? one.startOffset() >= newEndOffset && one.records() <= records
                        : one.startOffset() == newEndOffset && one.records() == records));
    // A mirror's replica may copy a lost record again from a leader that has yet to truncate it.
    isListed |=
        model.mirror != null
            && listed.stream()
                .anyMatch(one ->
                    one.startOffset() <= newEndOffset
                        && endOffset <= one.endOffset()
                        && one.firstEpoch() <= latestEpoch
                        && latestEpoch <= one.lastEpoch());
    isListed |= log.sizeInBytes() == 0 && listed.stream().anyMatch(this::isTailBelowHorizon);
    if (!isListed && records > 0 && log.failure() == null) {
      checks.violation(
          Invariant.LOST_TAIL_EXACT,
          "%s on node %d was truncated from %d to %d, but lists %s"
              .formatted(log.id(), nodeId, endOffset, newEndOffset, listed));
    }
  }

  /**
   * A log that diverges below its compaction horizon is emptied, but lists only the diverged
   * records. That is exact if the log matches the committed one up to them, and no further.
   */
  private boolean isTailBelowHorizon(LostTailEntry tail) {
    long first = tail.startOffset();
    return first < compactionHorizon
        && tail.endOffset() == endOffset
        && tail.records() == recordsFrom(first)
        && tail.firstEpoch() == epochs.epochForOffset(first)
        && tail.lastEpoch() == epochs.epochForOffset(endOffset - 1)
        && hadCommittedRecordAt(first - 1)
        && !hadCommittedRecordAt(first);
  }

  private boolean hadCommittedRecordAt(long offset) {
    return offset < model.committed.endOffset()
        && epochs.epochForOffset(offset) == model.committed.epochAt(offset);
  }

  private long recordsFrom(long offset) {
    long markers = markerOffsets.stream().filter(one -> offset <= one && one < endOffset).count();
    return endOffset - offset - markers;
  }

  private void checkLeader(ClusterChecks checks, int nodeId, PartitionLeader currentLeader) {
    long currentHighWatermark = currentLeader.highWatermark();
    int epoch = currentLeader.leaderEpoch();
    if (currentLeader.partitionEpoch() < partitionEpoch && currentLeader == leader) {
      checks.violation(
          Invariant.MONOTONIC_EPOCHS,
          "%s on node %d: the leader's partition epoch decreased from %d to %d"
              .formatted(log.id(), nodeId, partitionEpoch, currentLeader.partitionEpoch()));
    }
    partitionEpoch = currentLeader.partitionEpoch();
    if (currentHighWatermark == highWatermark && currentLeader == leader && epoch == leaderEpoch) {
      return;
    }
    if (epoch < leaderEpoch) {
      checks.violation(
          Invariant.MONOTONIC_EPOCHS,
          "%s on node %d led in epoch %d and leads in %d"
              .formatted(log.id(), nodeId, leaderEpoch, epoch));
    }
    if (currentLeader == leader && currentHighWatermark < highWatermark) {
      checks.violation(
          Invariant.MONOTONIC_HIGH_WATERMARK,
          "%s on node %d in leader epoch %d: from %d to %d"
              .formatted(log.id(), nodeId, epoch, highWatermark, currentHighWatermark));
    }
    if (epoch != leaderEpoch) {
      checks.onEpochStart(this, nodeId, epoch, currentLeader.epochStartOffset());
    }
    leaderEpoch = epoch;
    highWatermark = currentHighWatermark;
    checks.onHighWatermark(this, nodeId, currentHighWatermark);
  }
}
