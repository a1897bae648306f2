package dev.tidemark.log;

import org.jspecify.annotations.Nullable;

/**
 * Specifies a digest of a log. Replicas with the same history compute the same sums. End offsets
 * are exclusive.
 *
 * @param horizon at least {@code endOffset}; markers and records at or above it are ignored
 * @param parts the number of equal parts of the range, each with its own sum
 * @param compactedBelow for {@code RECORDS}, the compaction mark that the log must have applied
 */
public record DigestQuery(
    Kind kind, long startOffset, long endOffset, long horizon, int parts, long compactedBelow) {
  public static final int MAX_PARTS = 64;

  /** What the sums are computed from. The order of the constants is part of the wire format. */
  public enum Kind {
    /**
     * Each batch's offset, leader epoch and stored CRC, and whether it is aborted. Reads only
     * headers.
     */
    BATCHES,
    /** Like {@code BATCHES}, but a CRC mismatch counts as damage. */
    CHECKED_BATCHES,
    /** Requested only by leaders of release 0.2.0, and never computed. */
    LIVE_RECORDS,
    /** Likewise. */
    LIVE_AND_KEYLESS_RECORDS,
    /**
     * Below the compaction mark, the records with a value, however they are batched. Above it, like
     * {@code CHECKED_BATCHES}.
     */
    RECORDS
  }

  public DigestQuery {
    if (startOffset < 0
        || endOffset <= startOffset
        || horizon < endOffset
        || parts < 1
        || parts > MAX_PARTS) {
      throw new IllegalArgumentException(
          "Invalid digest query: offsets %d to %d, horizon %d, %d parts"
              .formatted(startOffset, endOffset, horizon, parts));
    }
  }

  /** One sum of the batch headers in a range. */
  public static DigestQuery ofBatches(long startOffset, long endOffset, long horizon) {
    return new DigestQuery(Kind.BATCHES, startOffset, endOffset, horizon, 1, 0);
  }

  /** A finer query for one part of this query's range. */
  public DigestQuery forPart(int part) {
    long start = startOffset + part * width();
    long end = start + Math.min(width(), endOffset - start);
    return new DigestQuery(
        kind == Kind.BATCHES ? Kind.CHECKED_BATCHES : kind,
        start,
        end,
        horizon,
        (int) Math.min(MAX_PARTS, end - start),
        compactedBelow);
  }

  public DigestQuery withHorizon(long newHorizon) {
    return new DigestQuery(kind, startOffset, endOffset, newHorizon, parts, compactedBelow);
  }

  // Java generates a record's methods at their first call, which for these components would stall
  // the data shard of every replica at once.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DigestQuery query
        && kind == query.kind
        && startOffset == query.startOffset
        && endOffset == query.endOffset
        && horizon == query.horizon
        && parts == query.parts
        && compactedBelow == query.compactedBelow;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(startOffset) + Long.hashCode(endOffset);
  }

  int partOf(long offset) {
    return (int) ((offset - startOffset) / width());
  }

  private long width() {
    return (endOffset - startOffset - 1) / parts + 1;
  }
}
