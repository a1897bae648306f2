package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a voter has persisted the state that it reported to others: it votes only once per
 * epoch across restarts, and the metadata that it has acknowledged survives a power loss.
 */
final class VoterDisks {
  private static final String METADATA = "__cluster_metadata-0";
  private static final String STATE = "quorum-state";
  private static final Pattern EPOCH = Pattern.compile("\"leaderEpoch\"\\s*:\\s*(\\d+)");

  private final Violations violations;
  private final Map<Integer, BatchCursor.BatchId> last = new TreeMap<>();

  VoterDisks(Violations violations) {
    this.violations = violations;
  }

  /** Called when a node's process ends. */
  void onEnd(ClusterNode node) {
    last.remove(node.id());
    BatchCursor.BatchId newest = newest(node);
    if (newest == null) {
      return;
    }
    // A batch was never acknowledged if its write or sync failed, or an exception came between
    // them.
    String path = node.metadataLogDir().directory(METADATA).path();
    boolean hasFailed =
        node.machine().disk().faults().hasFailedUnder(path) || node.machine().hasThrown();
    if (!hasFailed || newest.lastOffset() <= requireNonNull(node.insight()).committed().offset()) {
      last.put(node.id(), newest);
    }
    int known = knownEpoch(node);
    if (known < newest.leaderEpoch()) {
      violations.add(
          Invariant.VOTES_STAY,
          "node %d has metadata of epoch %d, and would vote in epoch %d again once it is restarted"
              .formatted(node.id(), newest.leaderEpoch(), known + 1));
    }
  }

  /** Called after a node's machine has lost power. */
  void afterPowerLoss(ClusterNode node) {
    BatchCursor.BatchId had = last.remove(node.id());
    BatchCursor.BatchId has = newest(node);
    if (had != null && !had.equals(has)) {
      violations.add(
          Invariant.METADATA_SYNCED,
          "node %d had metadata up to %s, and after a power loss up to %s"
              .formatted(node.id(), had, has));
    }
  }

  /** Returns the last metadata batch; null if there is none, or if the disk cannot be read. */
  private static BatchCursor.@Nullable BatchId newest(ClusterNode node) {
    Directory logDir = node.metadataLogDir();
    List<BatchCursor.BatchId> batches = new ArrayList<>();
    try {
      if (logDir.exists(METADATA)) {
        new BatchCursor(true).readMore(logDir.directory(METADATA), batches::add);
      }
    } catch (IOException e) {
      return null;
    }
    return batches.isEmpty() ? null : batches.get(batches.size() - 1);
  }

  private static int knownEpoch(ClusterNode node) {
    try {
      byte[] file = node.metadataLogDir().directory(METADATA).readAll(STATE);
      Matcher matcher = EPOCH.matcher(new String(file, StandardCharsets.UTF_8));
      return matcher.find() ? Integer.parseInt(matcher.group(1)) : -1;
    } catch (IOException e) {
      return Integer.MAX_VALUE; // unreadable, so skip the check
    }
  }
}
