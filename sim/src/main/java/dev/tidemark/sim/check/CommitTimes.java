package dev.tidemark.sim.check;

import dev.tidemark.freshness.Position;
import dev.tidemark.log.PartitionLog;
import java.util.Map;
import java.util.TreeMap;

/**
 * When each offset of a partition was first committed, in true time, and in which epoch it was
 * written.
 */
final class CommitTimes {
  private final TreeMap<Long, Long> endOffsetByMs = new TreeMap<>();
  private final TreeMap<Long, Integer> epochByStartOffset = new TreeMap<>();
  private long endOffset;

  void onCommitted(long nowMs, long highWatermark, PartitionLog log) {
    endOffsetByMs.put(nowMs, highWatermark);
    for (; endOffset < highWatermark; endOffset++) {
      int epoch = log.epochForOffset(endOffset);
      if (epoch != epochAt(endOffset)) {
        epochByStartOffset.put(endOffset, epoch);
      }
    }
  }

  long endOffset() {
    return endOffset;
  }

  /** The end of what was committed before the millisecond began. */
  long endOffsetBefore(long ms) {
    Map.Entry<Long, Long> last = endOffsetByMs.lowerEntry(ms);
    return last == null ? 0 : last.getValue();
  }

  /** Beyond the end, the epoch of the last committed record. */
  int epochAt(long offset) {
    Map.Entry<Long, Integer> start = epochByStartOffset.floorEntry(offset);
    return start == null ? -1 : start.getValue();
  }

  boolean isCommitted(Position position) {
    return position.offset() < endOffset && epochAt(position.offset()) == position.leaderEpoch();
  }

  boolean canNeverCommit(Position position) {
    return position.offset() < endOffset
        ? !isCommitted(position)
        : epochAt(position.offset()) > position.leaderEpoch();
  }
}
