package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The model of a partition across its replicas: the committed log, the leader that last committed,
 * and the leader that may serve.
 */
final class PartitionModel {
  final LogId id;
  final CommittedLog committed;

  /** By node, the log end offset of a replica that has not been opened since its process ended. */
  final Map<Integer, Long> closedEndOffsets = new HashMap<>();

  /** The leader epoch of the last election that may have lost records. */
  private int uncleanEpoch = -1;

  private boolean awaitsUncleanLeader;
  private int committerId;
  private int committerEpoch;
  private int servingNode;
  private int servingEpoch = -1;

  /** Null unless the partition is a mirror, whose {@link #committed} log is its source's. */
  final @Nullable MirrorProgress mirror;

  PartitionModel(LogId id, Violations violations, ClockSpread clocks) {
    this.id = id;
    this.committed = new CommittedLog(id, violations, clocks);
    this.mirror = null;
  }

  /** The model of a mirror of {@code source}. */
  PartitionModel(LogId id, PartitionModel source, Violations violations) {
    this.id = id;
    this.committed = source.committed;
    this.mirror = new MirrorProgress(committed, violations);
  }

  /** Whether a mirror is past a stated limit, so that its contents cannot be predicted. */
  boolean isUnpredictable() {
    return mirror != null && mirror.hasMissedPurge();
  }

  /** The offset below which every eligible replica must have the records. */
  private long endOffset() {
    if (mirror == null) {
      return committed.endOffset();
    }
    // An empty replica may restart below records that retention or the source has deleted.
    boolean mayLack = mayLoseRecords() || mirror.endOffset() <= committed.deletableOffset();
    return mayLack ? 0 : mirror.endOffset();
  }

  /** Whether the injected faults can make this topic lose committed records. */
  boolean mayLoseRecords() {
    return id.topic().equals(ClusterChecks.UNSAFE_TOPIC);
  }

  /**
   * Notes an unclean election. What remains of the committed log is unknown until the elected
   * replica starts leading.
   */
  void onUncleanElection(int leaderEpoch) {
    if (mirror != null) {
      return;
    }
    awaitsUncleanLeader |= mayLoseRecords() && leaderEpoch > uncleanEpoch;
    uncleanEpoch = mayLoseRecords() ? leaderEpoch : uncleanEpoch;
  }

  /**
   * Called when a replica becomes the leader; returns the committed batches that its election lost.
   */
  List<CommittedBatch> onLeader(int leaderEpoch, PartitionLog log) {
    if (!awaitsUncleanLeader || leaderEpoch < uncleanEpoch) {
      return List.of();
    }
    awaitsUncleanLeader = false;
    return committed.truncateTo(log);
  }

  /** Applies a leader's high watermark; returns true if it extends the committed log. */
  boolean advance(int nodeId, ReplicaTracker leader, long highWatermark) {
    if (mirror != null) {
      committerId = nodeId;
      committerEpoch = leader.leaderEpoch();
      return mirror.advance(leader, highWatermark);
    }
    if (leader.leaderEpoch() < uncleanEpoch && !awaitsUncleanLeader) {
      // A deposed leader that was the only member of its old ISR still advances its high watermark.
      leader.commits.read(leader.log.logStartOffset(), highWatermark, committed::addAsLost);
      return false;
    }
    if (highWatermark <= committed.endOffset()) {
      return false;
    }
    committed.commit(leader.commits, highWatermark, leader.log.config().logAppendTime());
    committerId = nodeId;
    committerEpoch = leader.leaderEpoch();
    return true;
  }

  /**
   * Records that a node may respond as the leader. Returns a description of a later leader that has
   * already served, or null if there is none.
   */
  @Nullable String serve(int nodeId, int leaderEpoch) {
    if (leaderEpoch > servingEpoch) {
      servingEpoch = leaderEpoch;
      servingNode = nodeId;
    }
    return servingNode == nodeId ? null : "node " + servingNode + " in epoch " + servingEpoch;
  }

  /** Describes the committed records that a log lacks; null if it has all. */
  @Nullable String missingIn(PartitionLog log) {
    long endOffset = endOffset();
    if (awaitsUncleanLeader || endOffset <= log.logStartOffset()) {
      return null;
    }
    if (log.logEndOffset() < endOffset) {
      return "ends at %d, but %s has committed up to %d"
          .formatted(log.logEndOffset(), describeCommitter(), endOffset);
    }
    int epoch = log.epochs().epochForOffset(endOffset - 1);
    int lastEpoch = committed.epochAt(endOffset - 1);
    return epoch == lastEpoch
        ? null
        : "has a record of epoch %d at %d, where %s has committed one of epoch %d"
            .formatted(epoch, endOffset - 1, describeCommitter(), lastEpoch);
  }

  /**
   * Like {@link #missingIn}, for a node without an open log. Also returns null if that log's end
   * offset is unknown.
   */
  @Nullable String missingOn(int nodeId) {
    long endOffset = endOffset();
    long end = closedEndOffsets.getOrDefault(nodeId, endOffset);
    return end < endOffset && !awaitsUncleanLeader
        ? "went down at %d, but %s has committed up to %d"
            .formatted(end, describeCommitter(), endOffset)
        : null;
  }

  private String describeCommitter() {
    return "node %d in leader epoch %d".formatted(committerId, committerEpoch);
  }
}
