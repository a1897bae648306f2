package dev.tidemark.metadata;

import dev.tidemark.log.epoch.EpochStart;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * A broker's report of a replica that is offline or has no leader. The log cannot change before the
 * next leader epoch, so the report is valid for as long as {@code leaderEpoch} is current.
 *
 * @param highWatermark for a lost replica, the last checkpointed value
 * @param epochs the last leader epochs that have records, ascending
 */
public record ReplicaReport(
    Uuid topicId,
    int partition,
    int leaderEpoch,
    Status status,
    long logStartOffset,
    long logEndOffset,
    long highWatermark,
    List<EpochStart> epochs) {
  /**
   * A report lists at most this many epochs. Logs that diverged before them are compared
   * conservatively.
   */
  private static final int MAX_EPOCHS = 16;

  /** The order is part of the wire format. */
  public enum Status {
    /** The log is open. */
    ONLINE,
    /** The log is damaged or gone. */
    LOST,
    /** The log cannot be read now, but may be intact. */
    UNAVAILABLE,
    /**
     * The replica leads a topic that is leaving quorum commit, and its whole ISR has all committed
     * records. The offsets are not final.
     */
    DRAINED,
    /**
     * The log is open, but its disk failed or it differs from other replicas, so it is the last
     * choice for leader.
     */
    READ_ONLY
  }

  public ReplicaReport {
    epochs = List.copyOf(epochs.subList(Math.max(0, epochs.size() - MAX_EPOCHS), epochs.size()));
  }

  public ReplicaReport asUnavailable() {
    return new ReplicaReport(
        topicId, partition, leaderEpoch, Status.UNAVAILABLE, 0, 0, 0, List.of());
  }

  public boolean isOnline() {
    return status == Status.ONLINE || status == Status.DRAINED || status == Status.READ_ONLY;
  }

  public boolean isHealthy() {
    return isOnline() && status != Status.READ_ONLY;
  }

  /** The leader epoch of the last batch; -1 if there is none. */
  public int lastEpoch() {
    return epochs.isEmpty() ? -1 : epochs.get(epochs.size() - 1).epoch();
  }

  /** The offset up to which both logs have the same records; exclusive. */
  public long commonEndOffset(ReplicaReport other) {
    for (int mine = epochs.size() - 1; mine >= 0; mine--) {
      for (int theirs = 0; theirs < other.epochs.size(); theirs++) {
        if (epochs.get(mine).epoch() == other.epochs.get(theirs).epoch()) {
          return Math.min(startOffset(mine + 1), other.startOffset(theirs + 1));
        }
      }
    }
    // Without a common epoch the logs differ wherever both have records.
    long overlapStart = Math.max(startOffset(0), other.startOffset(0));
    return Math.min(overlapStart, Math.min(logEndOffset, other.logEndOffset));
  }

  private long startOffset(int index) {
    return index < epochs.size() ? epochs.get(index).startOffset() : logEndOffset;
  }
}
