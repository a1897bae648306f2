package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** Checks that all nodes have the same metadata batches below their high watermarks. Each batch is read once from each node. */
final class MatchingLogs {
  private final String name;

  private final Violations violations;
  private final Map<Long, Seen> committed = new HashMap<>();
  private final Map<Integer, BatchChain> chains = new TreeMap<>();

  /** A committed batch, and the first node that had it. */
  private record Seen(BatchChain.Link batch, int nodeId) {}

  MatchingLogs(String name, Violations violations) {
    this.name = name;

    this.violations = violations;
  }

  /** Rescans a node's log next time, because its disk may have changed. */
  void forget(int nodeId) {
    chains.remove(nodeId);
  }

  /** Checks a node's newly committed batches. */
  void look(ClusterNode node, Directory folder, long committedEndOffset) throws IOException {
    BatchChain chain = chains.computeIfAbsent(node.id(), id -> new BatchChain());
    chain.readBelow(committedEndOffset, folder, batch -> compare(node.id(), batch));
  }

  private void compare(int nodeId, BatchChain.Link batch) {
    Seen first = committed.putIfAbsent(batch.baseOffset(), new Seen(batch, nodeId));
    if (first != null && !first.batch.equals(batch)) {
      violations.add(
          Invariant.METADATA_MATCHING,
          "%s: node %d has %s, and node %d has %s"
              .formatted(name, first.nodeId, first.batch, nodeId, batch));
    }
  }
}
