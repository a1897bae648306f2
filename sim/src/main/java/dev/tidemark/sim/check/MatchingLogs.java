package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that all nodes have the same metadata batches below their high watermarks. Each batch is
 * read once from each node.
 */
final class MatchingLogs {
  private final String name;

  private final Violations violations;
  private final Map<Long, Seen> committed = new HashMap<>();
  private final Map<Integer, BatchCursor> cursors = new TreeMap<>();

  /** A committed batch, and the first node that had it. */
  private record Seen(BatchCursor.BatchId batch, int nodeId) {}

  MatchingLogs(String name, Violations violations) {
    this.name = name;

    this.violations = violations;
  }

  /** Makes the next check rescan a node's log from the start, because its disk may have changed. */
  void forget(int nodeId) {
    cursors.remove(nodeId);
  }

  /** Checks a node's newly committed batches. */
  void check(ClusterNode node, Directory dir, long committedEndOffset) throws IOException {
    BatchCursor cursor = cursors.computeIfAbsent(node.id(), id -> new BatchCursor());
    cursor.readBelow(committedEndOffset, dir, batch -> compare(node.id(), batch));
  }

  private void compare(int nodeId, BatchCursor.BatchId batch) {
    Seen first = committed.putIfAbsent(batch.baseOffset(), new Seen(batch, nodeId));
    if (first != null && !first.batch.equals(batch)) {
      violations.add(
          Invariant.METADATA_MATCHING,
          "%s: node %d has %s, and node %d has %s"
              .formatted(name, first.nodeId, first.batch, nodeId, batch));
    }
  }
}
