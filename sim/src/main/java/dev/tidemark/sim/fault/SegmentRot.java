package dev.tidemark.sim.fault;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.repair.scrub.CheckQuery;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.Runbook;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * One changed byte in a committed batch. The broker and its peers see the change; clients and
 * checkers do not. Unless a recovery finds the damage, this class asks the scrubber to check the
 * batch, as {@code tidemark verify} does. An operator steps in only where the manual says that
 * brokers repair nothing. If the damage stays, the fault never ends, which is a violation.
 */
final class SegmentRot {
  private static final int POLL_INTERVAL_MS = 1_000;
  private static final int PERCENT_LAST_BATCH = 30;

  private static final int EPOCH_AT = BatchHeader.MAGIC_AT - Integer.BYTES;

  /** The base offset, length, leader epoch and magic, which no CRC covers. */
  private static final int UNCOVERED_BYTES = BatchHeader.MAGIC_AT + 1;

  /** How long the brokers get to repair a compacted replica that min ISR cannot spare. */
  private static final int PATIENCE_MS = 20_000;

  private final FaultContext context;
  private final CommittedState committed;
  private final ClusterNode node;
  private final LogId id;
  private final String path;
  private final StoredBatch batch;
  private @Nullable PartitionLog lastLog;
  private @Nullable NodeInsight lastProcess;
  private boolean isCompacted;
  private boolean isOver;

  private SegmentRot(
      FaultContext context,
      CommittedState committed,
      ClusterNode node,
      HostedReplica replica,
      String file,
      StoredBatch batch) {
    this.context = context;
    this.committed = committed;
    this.node = node;
    this.id = replica.log().id();
    this.isCompacted = replica.log().config().compact();
    this.path = node.directoryOf(id.dirName()).path() + "/" + file;
    this.batch = batch;
    this.lastLog = node.isRunning() ? replica.log() : null;
    this.lastProcess = node.insight();
  }

  /** Damages one committed batch of the segment. Does nothing and returns null if there is none. */
  static @Nullable SegmentRot inject(
      FaultContext context,
      CommittedState committed,
      ClusterNode node,
      HostedReplica replica,
      String file,
      List<StoredBatch> batches,
      Consumer<String> addDetail) {
    List<StoredBatch> candidates =
        batches.stream()
            .filter(one -> one.lastOffset() >= replica.log().logStartOffset())
            .filter(one -> one.lastOffset() < replica.highWatermark())
            .toList();
    if (candidates.isEmpty()) {
      return null;
    }
    StoredBatch batch =
        context.randomness.chance(PERCENT_LAST_BATCH)
            ? candidates.get(candidates.size() - 1)
            : context.pick(candidates);
    int index =
        context.randomness.nextInt(context.randomness.chance(60) ? UNCOVERED_BYTES : batch.bytes());
    int mask = context.drawBitMask();
    if (looksValid(replica, batches, batch, index, mask, !node.isRunning())) {
      index = UNCOVERED_BYTES;
    }
    SegmentRot rot = new SegmentRot(context, committed, node, replica, file, batch);
    addDetail.accept("%s: byte %d of %s is XORed with %d".formatted(rot.path, index, batch, mask));
    if (!node.isRunning()) {
      node.notifyDamage(rot.id.dirName());
    }
    node.notifyRot(rot.id.dirName(), batch.baseOffset());
    node.afterEvents(rot::watchForCopy);
    node.machine().disk().rotLatently(rot.path, batch.position() + index, mask);
    return rot;
  }

  /**
   * Whether the damaged log would look like one that a leader could have written. Such damage is
   * avoided here: only the comparison of replicas can find it, and {@link Forgery} tests that.
   */
  private static boolean looksValid(
      HostedReplica replica,
      List<StoredBatch> batches,
      StoredBatch batch,
      int index,
      int mask,
      boolean isRecovered) {
    int at = batches.indexOf(batch);
    StoredBatch previous = at == 0 ? null : batches.get(at - 1);
    StoredBatch next = at == batches.size() - 1 ? null : batches.get(at + 1);
    if (index < Long.BYTES) {
      long shift =
          (batch.baseOffset() ^ ((long) mask << (Byte.SIZE * (Long.BYTES - 1 - index))))
              - batch.baseOffset();
      return replica.log().config().compact()
          && (previous == null || batch.baseOffset() + shift > previous.lastOffset())
          && (next == null || batch.lastOffset() + shift < next.baseOffset());
    }
    if (index < EPOCH_AT || index >= BatchHeader.MAGIC_AT) {
      return false;
    }
    int epoch = batch.leaderEpoch() ^ (mask << (Byte.SIZE * (BatchHeader.MAGIC_AT - 1 - index)));
    return isRecovered
        && epoch >= (previous == null ? -1 : previous.leaderEpoch())
        && (next == null || epoch <= next.leaderEpoch());
  }

  void awaitRepair(Runnable onDone) {
    poll(0, onDone);
  }

  private void poll(int waitedMs, Runnable onDone) {
    PartitionReplica replica = replica();
    isCompacted |= replica != null && replica.log().config().compact(); // the policy may change
    if (!node.machine().disk().hasLatentRot(path) || isUnassigned()) {
      isOver = true;
      onDone.run();
      return;
    }
    Runbook runbook = context.cluster.runbook;
    Runnable startOver = () -> poll(0, onDone);
    if (replica != null && node.isReady() && !node.isShuttingDown()) {
      // No scan reads a deleted batch, but a recovery could, during another replica's fault.
      boolean isDeleted = batch.lastOffset() < replica.log().logStartOffset();
      boolean isStuck = waitedMs >= PATIENCE_MS && (isCompacted || wasCompacted()) && isNeeded();
      if ((isDeleted || isStuck) && areOthersInSync()) {
        runbook.replaceReplica(node, id.dirName(), startOver);
        return;
      }
      if (isStuck && replica instanceof PartitionLeader) {
        runbook.restartLeader(node, startOver);
        return;
      }
    }
    runbook.verify(
        node,
        new CheckQuery(id.topic(), id.partition(), batch.baseOffset(), Long.MAX_VALUE, false));
    context.after(POLL_INTERVAL_MS, "look", () -> poll(waitedMs + POLL_INTERVAL_MS, onDone));
  }

  /**
   * Whether min ISR needs the damaged replica. Its broker then does not copy it again, although the
   * batches of a replica that was compacted differently may not fit as a patch.
   */
  private boolean isNeeded() {
    int leaderId = committed.leader(id.topic(), id.partition());
    NodeInsight insight = leaderId < 0 ? null : context.cluster.node(leaderId).insight();
    return insight != null
        && insight.replica(id.topic(), id.partition()) instanceof PartitionLeader leader
        && leader.inSyncReplicas().contains(node.id())
        && (leader.isAtMinIsr() || leader.isUnderMinIsr());
  }

  private boolean areOthersInSync() {
    List<Integer> isr = committed.isr(id.topic(), id.partition());
    List<Integer> others =
        committed.assigned(id.topic(), id.partition()).stream()
            .filter(other -> other != node.id())
            .toList();
    return !others.isEmpty() && isr.containsAll(others);
  }

  /**
   * Notifies the checkers when the broker may discard the damaged replica to copy it again: if it
   * closes a log in which it has found the damage, even one that is gone by then, or if a recovery
   * will read the damage because the log has failed or the process has ended.
   */
  private void watchForCopy() {
    PartitionReplica replica = replica();
    PartitionLog log = replica == null ? null : replica.log();
    if (lastLog != null
        && log != lastLog
        && (lastLog.status().isDamaged() || recoversDamage(lastLog))) {
      node.notifyDamage(id.dirName());
    }
    if (isOver && log != lastLog) {
      node.afterEvents(() -> {});
    }
    lastLog = log;
    lastProcess = node.insight();
  }

  private boolean recoversDamage(PartitionLog closed) {
    return node.machine().disk().hasLatentRot(path)
        && (closed.failure() != null || node.insight() != lastProcess);
  }

  /** Replicas that were compacted differently stay so when the policy changes to delete. */
  private boolean wasCompacted() {
    try {
      for (ClusterNode one : context.cluster.brokers()) {
        if (ManifestFile.read(one.directoryOf(id.dirName())).compaction().mark().horizon() > 0) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false; // another fault has failed a disk; the next poll looks again
    }
  }

  private @Nullable PartitionReplica replica() {
    NodeInsight insight = node.insight();
    return insight == null ? null : insight.replica(id.topic(), id.partition());
  }

  /** The files of a replica that was reassigned away stay if their topic id cannot be read. */
  private boolean isUnassigned() {
    NodeInsight insight = node.insight();
    if (insight == null || !node.isReady() || replica() != null) {
      return false;
    }
    PartitionRegistration state =
        insight.applied(id).topics().getPartition(id.topicId(), id.partition());
    return state != null && !Replicas.contains(state.replicas, node.id());
  }
}
