package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * One log as several nodes have it: below what each knows to be committed all have the same
 * batches. Each batch is read once from each node.
 */
final class MatchingLogs {
  private final String name;
  private final Invariant invariant;
  private final Violations violations;
  private final Map<Long, Seen> committed = new HashMap<>();
  private final Map<Integer, BatchChain> chains = new TreeMap<>();

  /** A committed batch, and who had it first. */
  private record Seen(BatchChain.Link batch, int nodeId) {}

  MatchingLogs(String name, Invariant invariant, Violations violations) {
    this.name = name;
    this.invariant = invariant;
    this.violations = violations;
  }

  /** A node's disk may hold something else now. */
  void forget(int nodeId) {
    chains.remove(nodeId);
  }

  /** Reads what has come since on a node; with {@code isSynced} that has to be on its disk. */
  void look(ClusterNode node, Directory folder, long committedEndOffset, boolean isSynced)
      throws IOException {
    BatchChain chain = chains.computeIfAbsent(node.id(), id -> new BatchChain());
    chain.readBelow(
        committedEndOffset,
        folder,
        batch -> {
          compare(node.id(), batch);
          if (isSynced && !chain.isDurable(node.machine().disk(), folder)) {
            violations.add(
                Invariant.COMMITTED_IS_SYNCED,
                "%s: node %d would lose %s with its power".formatted(name, node.id(), batch));
          }
        });
  }

  private void compare(int nodeId, BatchChain.Link batch) {
    Seen first = committed.putIfAbsent(batch.baseOffset(), new Seen(batch, nodeId));
    if (first != null && !first.batch.equals(batch)) {
      violations.add(
          invariant,
          "%s: node %d has %s, and node %d has %s"
              .formatted(name, first.nodeId, first.batch, nodeId, batch));
    }
  }
}
