package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.ClusterChecks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Removes all files of a replica, or makes them inaccessible; {@code onDone} is called when the
 * replica is repaired.
 */
final class ReplicaDamage {
  private static final int REPAIR_LIMIT_MS = 120_000;
  private static final int FAILURE_LIMIT_MS = 3_000;

  private final FaultContext context;
  private final CommittedState committed;
  private final Runnable onDone;
  private final Runnable awaitRepair;
  private final ProcessFaults processes;

  ReplicaDamage(FaultContext context, CommittedState committed, Runnable onDone) {
    this.context = context;
    this.committed = committed;
    this.onDone = onDone;
    this.awaitRepair = () -> context.when(committed::isFullyInSync, REPAIR_LIMIT_MS, onDone);
    this.processes = new ProcessFaults(context, awaitRepair);
  }

  /**
   * Stops the node and removes a partition directory, as docs/troubleshoot/partitions.md advises
   * for a replica that differs from the others.
   */
  void remove(ClusterNode node, int durationMs) {
    PartitionReplica replica = drawReplica(node);
    if (replica == null) {
      awaitRepair.run();
    } else {
      processes.stop(node, durationMs, () -> node.removeReplica(replica.log().id().dirName()));
    }
  }

  /** Draws a replica that has peers, of any topic but the one that may lose records anyway. */
  private @Nullable PartitionReplica drawReplica(ClusterNode node) {
    NodeInsight insight = node.insight();
    if (insight == null) {
      return null;
    }
    List<LogId> ids = new ArrayList<>();
    insight.forEachReplica(replica -> ids.add(replica.log().id()));
    ids.removeIf(id ->
        id.topic().equals(ClusterChecks.UNSAFE_TOPIC)
            || committed.isr(id.topic(), id.partition()).size() < 2);
    if (ids.isEmpty()) {
      return null;
    }
    LogId id = context.pick(ids);
    return insight.replica(id.topic(), id.partition());
  }

  void remount(ClusterNode node) {
    PartitionReplica replica = drawReplica(node);
    if (replica == null) {
      awaitRepair.run();
      return;
    }
    PartitionLog log = replica.log();
    String prefix = log.dir().path() + "/";
    node.machine().denyAccess(path -> (path + "/").startsWith(prefix));
    context.when(
        () -> log.failure() != null,
        FAILURE_LIMIT_MS,
        () -> {
          node.machine().denyAccess(path -> false);
          if (log.failure() != null) {
            dropUnsyncedPages(node, log.id().dirName());
          }
          int changes = committed.states(log.id()).size();
          BooleanSupplier isRepaired =
              () ->
                  committed.isFullyInSync()
                      && (isReopened(node, log) || !isStillInIsr(node, log, changes));
          context.after(
              FAILURE_LIMIT_MS,
              "remounted",
              () -> context.when(isRepaired, REPAIR_LIMIT_MS, onDone));
        });
  }

  /**
   * Whether the replica has reopened. It never leaves the ISR if it reopens with all its records
   * before the controller is notified.
   */
  private static boolean isReopened(ClusterNode node, PartitionLog failed) {
    NodeInsight insight = node.insight();
    PartitionReplica replica =
        insight == null ? null : insight.replica(failed.id().topic(), failed.id().partition());
    return replica != null && replica.log().failure() == null;
  }

  /**
   * Whether the failed replica has not left the ISR yet. The ISR looks full until the controller is
   * notified of the failure, which other faults may delay.
   */
  private boolean isStillInIsr(ClusterNode node, PartitionLog failed, int changesAtFailure) {
    List<PartitionRegistration> states = committed.states(failed.id());
    return failed.failure() != null
        && states.subList(Math.max(0, changesAtFailure - 1), states.size()).stream()
            .allMatch(state -> Replicas.contains(state.isr, node.id()));
  }

  private static void dropUnsyncedPages(ClusterNode node, String name) {
    try {
      Directory dir = node.directoryOf(name);
      String newest = node.logDirOf(name).exists(name) ? newestSegment(dir) : null;
      if (newest != null) {
        node.machine().disk().dropUnsyncedPages(dir.path() + "/" + newest);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static @Nullable String newestSegment(Directory dir) throws IOException {
    return dir.list().stream()
        .filter(name -> name.endsWith(".log"))
        .max(String::compareTo)
        .orElse(null);
  }
}
