package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Compares each log that a node opens after a crash with its earlier contents. After a kill, the
 * whole log must remain; after a power loss, a prefix that includes all synced batches.
 */
final class RecoveredLogs {

  private static final Pattern UNREADABLE =
      Pattern.compile("it is damaged at .*read failed: .*input/output error.*");

  private final Violations violations;
  private final CommittedMetadata metadata;
  private final Map<ReplicaId, LogBeforeCrash> ended = new HashMap<>();

  /** The last batches of the replicas that were reassigned away. */
  private final Map<ReplicaId, List<BatchCursor.BatchId>> movedAway = new HashMap<>();

  private final Map<LogId, List<LostRecords.Range>> lost = new HashMap<>();

  RecoveredLogs(Violations violations, CommittedMetadata metadata) {
    this.metadata = metadata;
    this.violations = violations;
  }

  private record ReplicaId(int nodeId, LogId id) {}

  /**
   * A log as the process last saw it.
   *
   * @param truncatedFrom the end offset before a truncation that is not durable; -1 without one
   * @param leaderEpoch the latest that the replica led or had records of, even deleted ones
   * @param wasUnreadable whether the scrubber gave it up after injected read errors. It is then
   *     copied again, like a replica with bad sectors.
   */
  private record LogBeforeCrash(
      List<BatchCursor.BatchId> batches,
      long startOffset,
      long syncedEndOffset,
      long safeEndOffset,
      long truncatedFrom,
      int leaderEpoch,
      boolean wasUnreadable,
      boolean lostPower) {}

  /** Called when a machine loses power, even if its process had ended or not opened its logs. */
  void onPowerLoss(int nodeId) {
    ended.replaceAll((replicaId, before) ->
        replicaId.nodeId == nodeId
            ? new LogBeforeCrash(
                before.batches,
                before.startOffset,
                before.syncedEndOffset,
                before.safeEndOffset,
                before.truncatedFrom,
                before.leaderEpoch,
                before.wasUnreadable,
                true)
            : before);
  }

  /** Called for each log that is open when the process ends. */
  void onEnd(ClusterNode node, ReplicaTracker replica, boolean losesPower) {
    PartitionLog log = replica.log;
    // Reading through the log would run its pending renames, which the crash should interrupt.
    boolean isRenaming = log.files().hasPendingRenames() && log.failure() == null;
    Directory dir = isRenaming ? node.directoryOf(log.id().dirName()) : log.dir();
    remember(node.id(), replica, dir, losesPower, false);
  }

  private void remember(
      int nodeId, ReplicaTracker replica, Directory dir, boolean losesPower, boolean mayBeMoved) {
    PartitionLog log = replica.log;
    List<BatchCursor.BatchId> batches = batches(dir);
    if (batches != null) {
      // A truncation shortens the file in the background, and a move copies only up to the LEO.
      boolean isShortening =
          mayBeMoved
              && log.failure() == null
              && batches.removeIf(batch -> batch.baseOffset() >= log.logEndOffset());
      boolean mayUndo = isShortening || mayUndoTruncation(replica, losesPower);
      // A log that is being emptied briefly has no segment, and its checkpoint marks nothing as
      // synced.
      boolean isBeingEmptied = mayUndo && log.sizeInBytes() == 0;
      ended.put(
          new ReplicaId(nodeId, log.id()),
          new LogBeforeCrash(
              batches,
              log.logStartOffset(),
              isBeingEmptied ? 0 : log.syncs().durableEndOffset(),
              replica.safeEndOffset(),
              mayUndo ? replica.endBeforeTruncation : -1,
              Math.max(replica.leaderEpoch(), log.epochs().latestEpoch()),
              UNREADABLE.matcher(String.valueOf(log.failure())).matches(),
              losesPower));
    }
  }

  /**
   * Whether the last truncation may be undone when the log is reopened. A truncation is durable
   * only once it is synced, and the follower does not fetch until then.
   */
  private static boolean mayUndoTruncation(ReplicaTracker replica, boolean losesPower) {
    return replica.log.status().hasFailedInTruncation()
        || (losesPower
            && replica.replica.role() instanceof PartitionFollower follower
            && follower.isTruncating());
  }

  /**
   * Called when a replica with a closed log is reassigned away; its unreplicated records are lost.
   */
  void onMovedAway(int nodeId, LogId id) {
    LogBeforeCrash before = ended.remove(new ReplicaId(nodeId, id));
    if (before != null) {
      recordLost(id, before.safeEndOffset, before.batches, nodeId);
      movedAway.put(new ReplicaId(nodeId, id), before.batches);
    }
  }

  /** Called when a replica with an open log is reassigned away. */
  void onMovedAway(int nodeId, ReplicaTracker open) {
    List<BatchCursor.BatchId> batches = batches(open.log.dir());
    if (batches != null) {
      recordLost(open.log.id(), open.safeEndOffset(), batches, nodeId);
      movedAway.put(new ReplicaId(nodeId, open.log.id()), batches);
    }
  }

  /**
   * Called when a running node closes a log, to move it or after a failure. A failed log may reopen
   * without its unsynced pages.
   */
  void onClosed(int nodeId, ReplicaTracker replica) {
    if (replica.isMovedAway) {
      onMovedAway(nodeId, replica); // a leader appends until it learns of the reassignment
    } else {
      remember(nodeId, replica, replica.log.dir(), replica.log.failure() != null, true);
    }
  }

  /** Called when a node loses its disk, or the replicas that match {@code which}. */
  void onDiskLost(int nodeId, Predicate<LogId> which) {
    for (Map.Entry<ReplicaId, LogBeforeCrash> one : List.copyOf(ended.entrySet())) {
      ReplicaId replicaId = one.getKey();
      if (replicaId.nodeId == nodeId && which.test(replicaId.id)) {
        recordLost(replicaId.id, one.getValue().safeEndOffset, one.getValue().batches, nodeId);
        ended.remove(replicaId);
      }
    }
  }

  private void recordLost(
      LogId id, long startOffset, List<BatchCursor.BatchId> batches, int nodeId) {
    for (BatchCursor.BatchId batch : from(startOffset, batches)) {
      lost.computeIfAbsent(id, key -> new ArrayList<>())
          .add(
              new LostRecords.Range(
                  nodeId, batch.leaderEpoch(), batch.baseOffset(), batch.lastOffset() + 1));
    }
  }

  /** The batches in a log's files, or null if the disk cannot be read. */
  private static @Nullable List<BatchCursor.BatchId> batches(Directory dir) {
    List<BatchCursor.BatchId> batches = new ArrayList<>();
    try {
      new BatchCursor(true).readMore(dir, batches::add);
      return batches;
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Called after a node has opened a log, when nothing but an epoch marker can have been appended
   * to it. Recovery may complete a compaction, so only the end of a {@code compacted} log is
   * compared.
   */
  void onOpened(ClusterNode node, PartitionLog log, boolean compacted) {
    LogBeforeCrash before = ended.remove(new ReplicaId(node.id(), log.id()));
    // A sync that fails during recovery loses the unsynced pages that had survived the kill.
    boolean lostPages = node.machine().disk().takeEviction(log.dir().path());
    List<BatchCursor.BatchId> recovered = before == null ? null : batches(log.dir());
    if (before == null || recovered == null) {
      return;
    }
    if (isEarlierReplica(new ReplicaId(node.id(), log.id()), before, recovered)) {
      recordLost(log.id(), 0, before.batches, node.id());
      return;
    }
    long end = log.logEndOffset();
    while (endsWithOwnMarker(node, log, before, recovered)) {
      end--;
      recovered = recovered.subList(0, recovered.size() - 1);
    }
    long start = Math.max(log.logStartOffset(), before.startOffset);
    start = compacted ? Math.max(start, before.safeEndOffset) : start;
    List<BatchCursor.BatchId> had = from(start, before.batches);
    recovered = from(start, recovered);
    // An unsynced truncation may be undone, which brings the truncated batches back.
    long hadEnd = had.isEmpty() ? start : had.get(had.size() - 1).lastOffset() + 1;
    recovered =
        recovered.stream()
            .filter(
                batch -> batch.baseOffset() < hadEnd || batch.lastOffset() >= before.truncatedFrom)
            .toList();
    int count = recovered.size();
    boolean isPrefix = count <= had.size() && recovered.equals(had.subList(0, count));
    boolean isEnough =
        (before.lostPower || lostPages) ? end >= before.syncedEndOffset : count == had.size();
    recordLost(log.id(), end, before.batches, node.id());
    boolean isCopiedAgain = before.wasUnreadable && log.sizeInBytes() == 0;
    if (!isPrefix || !(isEnough || isCopiedAgain)) {
      violations.add(
          Invariant.WHOLE_PREFIX,
          "%s on node %d had %s, synced up to %d, and has %s after a %s"
              .formatted(
                  log.id(),
                  node.id(),
                  summary(before.batches),
                  before.syncedEndOffset,
                  summary(recovered),
                  before.lostPower ? "power loss" : "kill"));
    }
  }

  /**
   * Whether a power loss has undone the removal of the node's earlier replica, and the creation of
   * one that had synced nothing. The node is then as if it had been down during both reassignments.
   */
  private boolean isEarlierReplica(
      ReplicaId id, LogBeforeCrash before, List<BatchCursor.BatchId> recovered) {
    return before.lostPower
        && before.syncedEndOffset == 0
        && !recovered.isEmpty()
        && Collections.indexOfSubList(before.batches, recovered) != 0
        && Collections.indexOfSubList(movedAway.getOrDefault(id, List.of()), recovered) == 0;
  }

  /**
   * Whether the last batch is an epoch marker that this node has appended since. A leader under
   * quorum commit appends it in the same event in which it resumes serving. No check follows that
   * event if it throws, so the marker may also be of an epoch that has ended.
   */
  private boolean endsWithOwnMarker(
      ClusterNode node,
      PartitionLog log,
      LogBeforeCrash before,
      List<BatchCursor.BatchId> recovered) {
    if (recovered.isEmpty()) {
      return false;
    }
    BatchCursor.BatchId last = recovered.get(recovered.size() - 1);
    int epoch = last.leaderEpoch();
    if (before.batches.stream().anyMatch(batch -> batch.leaderEpoch() >= epoch)) {
      return false;
    }
    NodeInsight insight = node.insight();
    boolean leads =
        insight != null
            && insight.replica(log.id().topic(), log.id().partition())
                instanceof PartitionLeader leader
            && leader.leaderEpoch() == epoch;
    boolean hasLed =
        epoch > before.leaderEpoch
            && metadata.states(log.id()).stream()
                .anyMatch(state -> state.leaderEpoch == epoch && state.leader == node.id());
    return last.baseOffset() == last.lastOffset()
        && (leads || (hasLed && isControl(node, log, last)));
  }

  private static boolean isControl(ClusterNode node, PartitionLog log, BatchCursor.BatchId batch) {
    List<Boolean> found = new ArrayList<>();
    new SegmentReader(node.machine().disk(), log)
        .read(batch.baseOffset(), batch.lastOffset() + 1, one -> found.add(one.isControlBatch()));
    return found.contains(true);
  }

  /** Skips the batches below the start offset, which may or may not have been deleted yet. */
  private static List<BatchCursor.BatchId> from(
      long startOffset, List<BatchCursor.BatchId> batches) {
    return batches.stream().filter(batch -> batch.lastOffset() >= startOffset).toList();
  }

  /** The unreplicated records that the partition's replicas lost to faults and reassignments. */
  List<LostRecords.Range> lost(LogId id) {
    return lost.getOrDefault(id, List.of());
  }

  private static String summary(List<BatchCursor.BatchId> batches) {
    return batches.isEmpty()
        ? "nothing"
        : "%d batches up to %s".formatted(batches.size(), batches.get(batches.size() - 1));
  }
}
