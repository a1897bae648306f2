package dev.tidemark.freshness;

import org.jspecify.annotations.Nullable;

/**
 * A read of one partition with its freshness requirements. With neither a staleness bound nor a
 * token, its consistency level is {@code eventual}; a token makes it {@code session}; a bound makes
 * it {@code bounded}, or {@code linearizable} if the bound is 0. The topic's configs apply where
 * they are stricter.
 *
 * @param offset where to start, or {@link #EARLIEST} or {@link #LATEST}
 * @param maxBytes only the first batch may exceed it
 * @param maxStalenessMs the bound, or {@link #UNBOUNDED}
 * @param confirmByRound whether the leader must confirm its leadership instead of using its lease
 * @param readCommitted whether to stop at the last stable offset and list aborted transactions
 * @param timeoutMs the longest wait on this broker for the requirements
 * @param recordWaitMs how long to wait at the end of the log for a batch at a numeric {@code
 *     offset}; at most {@code timeoutMs}
 */
public record ContractRead(
    String topic,
    int partition,
    long offset,
    int maxBytes,
    long maxStalenessMs,
    @Nullable Position token,
    boolean confirmByRound,
    boolean readCommitted,
    long timeoutMs,
    long recordWaitMs) {
  public static final long EARLIEST = -2;
  public static final long LATEST = -1;
  public static final long UNBOUNDED = -1;

  /** A read that does not wait for new records. */
  public ContractRead(
      String topic,
      int partition,
      long offset,
      int maxBytes,
      long maxStalenessMs,
      @Nullable Position token,
      boolean confirmByRound,
      boolean readCommitted,
      long timeoutMs) {
    this(
        topic,
        partition,
        offset,
        maxBytes,
        maxStalenessMs,
        token,
        confirmByRound,
        readCommitted,
        timeoutMs,
        0);
  }
}
