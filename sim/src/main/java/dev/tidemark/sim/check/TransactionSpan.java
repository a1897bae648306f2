package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One transaction's batches in one partition, from the producer's first batch to its next marker.
 */
final class TransactionSpan {
  final long producerId;
  final long firstOffset;
  final List<DecodedRecord> records = new ArrayList<>();

  /** {@link Long#MAX_VALUE} until a marker is committed. */
  long markerOffset = Long.MAX_VALUE;

  /**
   * Whether the transaction commits; null until there is evidence. A replica may act on a marker
   * that is not committed yet, because the coordinator has committed the outcome. All later
   * evidence must agree.
   */
  @Nullable Boolean commits;

  TransactionSpan(long producerId, long firstOffset) {
    this.producerId = producerId;
    this.firstOffset = firstOffset;
  }

  boolean hasEnded() {
    return markerOffset != Long.MAX_VALUE;
  }

  boolean isAborted() {
    return Boolean.FALSE.equals(commits);
  }

  /**
   * Records evidence of the outcome. Returns false if earlier evidence showed the opposite outcome.
   */
  boolean observe(boolean commit) {
    commits = commits == null ? commit : commits;
    return commits == commit;
  }

  @Override
  public String toString() {
    return "the transaction of producer %d from offset %d".formatted(producerId, firstOffset);
  }
}
