package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import java.util.List;

/** Replaces and restores whole disks; {@code onDone} is called when all replicas are back in sync. */
final class DiskLosses {
  private static final int CAUGHT_UP_LIMIT_MS = 60_000;

  private final FaultStage stage;
  private final Committed committed;
  private final Runnable over;

  DiskLosses(FaultStage stage, Committed committed, Runnable over) {
    this.stage = stage;
    this.committed = committed;
    this.over = over;
  }

  /** Some operators unregister the broker first. */
  void replace(ClusterNode node) {
    node.kill();
    if (node.isBroker() && stage.randomness.chance(50)) {
      new Administration(stage).unregister(node);
    }
    restartAfter(node, node::beginAnew);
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
    Runnable later = () -> stage.after(ageMs, "the backup ages", () -> whenWhole(then));
    node.machine().disk().backUp();
    if (stage.randomness.chance(50)) {
      later.run();
    } else {
      new ProcessFaults(stage, later).stop(node, 1, node.machine().disk()::backUp);
    }
  }

  /** Cuts the power of all nodes. If topics do not sync, the other machines write back their page cache first, so intact replicas exist, though only their logs show it. */
  void outage(ClusterNode victim, boolean syncs, int durationMs) {
    switch (stage.randomness.nextInt(3)) {
      case 0 -> outage(victim, syncs, durationMs, victim::beginAnew);
      case 1 ->
          afterBackup(
              victim, durationMs, () -> outage(victim, syncs, durationMs, victim::restoreBackup));
      default -> outage(victim, syncs, durationMs, () -> {});
    }
  }

  private void outage(ClusterNode victim, boolean syncs, int durationMs, Runnable harm) {
    List<ClusterNode> others = stage.shuffled();
    others.remove(victim);
    if (!syncs) {
      others.forEach(node -> node.machine().disk().writeBack());
    }
    stage.cluster.all().forEach(ClusterNode::powerLoss);
    stage.after(
        durationMs,
        "power again",
        () -> {
          others.forEach(ClusterNode::start);
          restartAfter(victim, harm);
        });
  }

  /** A voter that keeps its identity may lose its metadata only after the others have committed a record without it, and no other fault may occur until it has caught up. */
  private void restartAfter(ClusterNode node, Runnable harm) {
    long endOffset = committed.newest();
    stage.when(
        () -> committed.everywhereBut(node) > endOffset,
        CAUGHT_UP_LIMIT_MS,
        () -> {
          harm.run();
          node.start();
          whenWhole(over);
        });
  }

  private void whenWhole(Runnable then) {
    stage.when(
        committed::isWhole, CAUGHT_UP_LIMIT_MS, () -> (committed.isWhole() ? then : over).run());
  }
}
