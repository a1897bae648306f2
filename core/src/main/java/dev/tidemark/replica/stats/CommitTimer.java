package dev.tidemark.replica.stats;

import java.util.ArrayDeque;

/** Times a leader's batches from their append until the high watermark passes them. */
public final class CommitTimer {
  /** Batches beyond this many are not timed, which bounds memory while nothing commits. */
  private static final int MAX_PENDING = 128;

  private static final double NEWEST_WEIGHT = 0.2;

  private final ArrayDeque<Pending> pending = new ArrayDeque<>(2);
  private double averageNs;

  private record Pending(long endOffset, long appendedNs) {}

  public void onAppended(long endOffset, long nowNs) {
    if (pending.size() < MAX_PENDING) {
      pending.add(new Pending(endOffset, nowNs));
    }
  }

  public void onHighWatermark(long highWatermark, long nowNs, ReplicaEvents events) {
    while (!pending.isEmpty() && pending.getFirst().endOffset() <= highWatermark) {
      long latencyNs = nowNs - pending.removeFirst().appendedNs();
      averageNs += (latencyNs - averageNs) * (averageNs == 0 ? 1 : NEWEST_WEIGHT);
      events.onCommitted(latencyNs, nowNs);
    }
  }

  public double averageMs() {
    return averageNs / 1e6;
  }
}
