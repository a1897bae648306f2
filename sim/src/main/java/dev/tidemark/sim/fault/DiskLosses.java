package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import java.util.List;

/**
 * Replaces and restores whole disks; {@code onDone} is called when all replicas are back in sync.
 */
final class DiskLosses {
  private static final int CAUGHT_UP_LIMIT_MS = 60_000;

  private final FaultContext context;
  private final CommittedState committed;
  private final Runnable onDone;

  DiskLosses(FaultContext context, CommittedState committed, Runnable onDone) {
    this.context = context;
    this.committed = committed;
    this.onDone = onDone;
  }

  /**
   * Kills a node and replaces its disk. Sometimes unregisters the broker first, as some operators
   * do.
   */
  void replace(ClusterNode node) {
    node.kill();
    if (node.isBroker() && context.randomness.chance(50)) {
      new AdminOperations(context).unregister(node);
    }
    restartAfter(node, node::replaceDisk);
  }

  void restore(ClusterNode node, int backupAgeMs) {
    afterBackup(
        node,
        backupAgeMs,
        () -> {
          node.kill();
          restartAfter(node, node::restoreBackup);
        });
  }

  private void afterBackup(ClusterNode node, int ageMs, Runnable then) {
    Runnable later = () -> context.after(ageMs, "the backup ages", () -> whenFullyInSync(then));
    node.machine().disk().backUp();
    if (context.randomness.chance(50)) {
      later.run();
    } else {
      new ProcessFaults(context, later).stop(node, 1, node.machine().disk()::backUp);
    }
  }

  /**
   * Cuts the power of all nodes, and may replace or restore the victim's disk. If topics do not
   * sync, the other machines write back their page cache first. Their replicas are then intact, but
   * the controller can learn that only by comparing logs.
   */
  void outage(ClusterNode victim, boolean syncs, int durationMs) {
    switch (context.randomness.nextInt(3)) {
      case 0 -> outage(victim, syncs, durationMs, victim::replaceDisk);
      case 1 ->
          afterBackup(
              victim, durationMs, () -> outage(victim, syncs, durationMs, victim::restoreBackup));
      default -> outage(victim, syncs, durationMs, () -> {});
    }
  }

  private void outage(ClusterNode victim, boolean syncs, int durationMs, Runnable damage) {
    List<ClusterNode> others = context.shuffled();
    others.remove(victim);
    if (!syncs) {
      others.forEach(node -> node.machine().disk().writeBack());
    }
    context.cluster.all().forEach(ClusterNode::powerLoss);
    context.after(
        durationMs,
        "power again",
        () -> {
          others.forEach(ClusterNode::start);
          restartAfter(victim, damage);
        });
  }

  /**
   * Applies the damage and restarts the node, once the other nodes have committed a metadata record
   * without it. Only then may a voter that keeps its identity safely lose its metadata, and no
   * other fault may occur until it has caught up.
   */
  private void restartAfter(ClusterNode node, Runnable damage) {
    long endOffset = committed.highestOffset();
    context.when(
        () -> committed.lowestOffsetExcept(node) > endOffset,
        CAUGHT_UP_LIMIT_MS,
        () -> {
          damage.run();
          node.start();
          whenFullyInSync(onDone);
        });
  }

  private void whenFullyInSync(Runnable then) {
    context.when(
        committed::isFullyInSync,
        CAUGHT_UP_LIMIT_MS,
        () -> (committed.isFullyInSync() ? then : onDone).run());
  }
}
