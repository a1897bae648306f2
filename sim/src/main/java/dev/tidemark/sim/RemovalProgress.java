package dev.tidemark.sim;

import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;

/** Checks that the removals which are overdue after the last fault do happen. */
final class RemovalProgress {
  /** Covers the default interval of retention, and a cleaner's backoff after three failures. */
  private static final long TIMEOUT_MS = 330_000;

  private static final long POLL_INTERVAL_MS = 500;

  private RemovalProgress() {}

  static void verify(SimulatedCluster cluster) {
    for (long waitedMs = 0; !overdue(cluster, waitedMs).isEmpty(); waitedMs += POLL_INTERVAL_MS) {
      if (waitedMs > TIMEOUT_MS) {
        cluster.violations.add(Invariant.REMOVAL_OVERDUE, overdue(cluster, waitedMs).toString());
        return;
      }
      cluster.scheduler.runForMs(POLL_INTERVAL_MS);
    }
  }

  /** Leaves out what has become due lately, since clients keep writing. */
  private static List<String> overdue(SimulatedCluster cluster, long waitedMs) {
    List<String> found = new ArrayList<>();
    for (ClusterNode node : cluster.brokers()) {
      NodeInsight insight = node.insight();
      for (OverdueRemoval one :
          insight == null ? List.<OverdueRemoval>of() : insight.overdueRemovals()) {
        // No fault ends by correcting a clock, and a slow one rightly delays retention.
        boolean isExcused =
            one.obstacle().equals(Obstacle.SLOW_CLOCK.name())
                && !node.machine().clock().isFarAhead();
        if (one.overdueMs() >= waitedMs / 2 && !isExcused) {
          found.add("node " + node.id() + ": " + one);
        }
      }
    }
    return found;
  }
}
