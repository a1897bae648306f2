package dev.tidemark.sim.check;

import dev.tidemark.log.EpochStart;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** How far a partition is committed, whichever leader did it. */
final class PartitionTruth {
  final LogId id;

  /** Where leaders under quorum commit have started their epochs. */
  final Set<EpochStart> markers = new HashSet<>();

  /** By node, the log end offset of a replica that has not been opened since its process ended. */
  final Map<Integer, Long> closedEndOffsets = new HashMap<>();

  private long endOffset;
  private int lastEpoch = -1;
  private int byNode;
  private int inEpoch;
  private int servingNode;
  private int servingEpoch = -1;

  PartitionTruth(LogId id) {
    this.id = id;
  }

  /** A leader's high watermark is here; true if none was as far before. */
  boolean advance(int nodeId, int leaderEpoch, long highWatermark, PartitionLog log) {
    if (highWatermark <= endOffset || !isPromised()) {
      return false;
    }
    endOffset = highWatermark;
    lastEpoch = log.epochForOffset(highWatermark - 1);
    byNode = nodeId;
    inEpoch = leaderEpoch;
    return true;
  }

  /** False where faults go beyond the promise: nothing counts as committed for good there. */
  boolean isPromised() {
    return !id.topic().equals(ClusterChecks.LOOSE_TOPIC);
  }

  /** A node may answer as the leader; null, or who has taken over from it before. */
  @Nullable String serve(int nodeId, int leaderEpoch) {
    if (leaderEpoch > servingEpoch) {
      servingEpoch = leaderEpoch;
      servingNode = nodeId;
    }
    return servingNode == nodeId
        ? null
        : "node %d in epoch %d".formatted(servingNode, servingEpoch);
  }

  /** What of it a log lacks; null if it has all. */
  @Nullable String missingIn(PartitionLog log) {
    if (log.logEndOffset() < endOffset) {
      return "ends at %d, and %s has committed up to %d"
          .formatted(log.logEndOffset(), by(), endOffset);
    }
    if (endOffset <= log.logStartOffset()) {
      return null; // it was deleted by request
    }
    int epoch = log.epochForOffset(endOffset - 1);
    return epoch == lastEpoch
        ? null
        : "has a record of epoch %d at %d, where %s has committed one of epoch %d"
            .formatted(epoch, endOffset - 1, by(), lastEpoch);
  }

  /** As {@link #missingIn}, for a node without an open log; null also if nothing is known. */
  @Nullable String missingOn(int nodeId) {
    long end = closedEndOffsets.getOrDefault(nodeId, endOffset);
    return end < endOffset
        ? "went down at %d, and %s has committed up to %d".formatted(end, by(), endOffset)
        : null;
  }

  private String by() {
    return "node %d in leader epoch %d".formatted(byNode, inEpoch);
  }
}
