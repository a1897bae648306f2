package dev.tidemark.log;

/**
 * Specifies a digest of a log. Replicas with the same history compute the same sums. End offsets
 * are exclusive.
 *
 * @param horizon at least {@code endOffset}; markers and records at or above it are ignored
 * @param parts the number of equal parts of the range, each with its own sum
 * @param keyBits for a digest of records, the number of bits of a key's hash that must equal {@code
 *     keySlice} for the key to be included
 * @param keySlice the value of those bits
 */
public record DigestQuery(
    Kind kind,
    long startOffset,
    long endOffset,
    long horizon,
    int parts,
    int keyBits,
    int keySlice) {
  public static final int MAX_PARTS = 64;
  public static final int MAX_KEY_BITS = 24;

  /** What the sums are computed from. The order of the constants is part of the wire format. */
  public enum Kind {
    /**
     * Each batch's offset, leader epoch and stored CRC, and whether it is aborted. Reads only
     * headers.
     */
    BATCHES,
    /** Like {@code BATCHES}, but a CRC mismatch counts as damage. */
    CHECKED_BATCHES,
    /**
     * The records that compaction must keep. They are the same on every replica, however far its
     * compaction has progressed.
     */
    LIVE_RECORDS,
    /**
     * Like {@code LIVE_RECORDS}, but also includes records without a key. Used when a log has
     * offset gaps that compaction does not seem to have caused.
     */
    LIVE_AND_KEYLESS_RECORDS;

    public boolean isOfRecords() {
      return this == LIVE_RECORDS || this == LIVE_AND_KEYLESS_RECORDS;
    }
  }

  public DigestQuery {
    if (startOffset < 0
        || endOffset <= startOffset
        || horizon < endOffset
        || parts < 1
        || parts > MAX_PARTS
        || keyBits < 0
        || keyBits > MAX_KEY_BITS) {
      throw new IllegalArgumentException(
          "Invalid digest query: offsets %d to %d, horizon %d, %d parts, %d key bits"
              .formatted(startOffset, endOffset, horizon, parts, keyBits));
    }
  }

  /** One sum of the batch headers in a range. */
  public static DigestQuery ofBatches(long startOffset, long endOffset, long horizon) {
    return new DigestQuery(Kind.BATCHES, startOffset, endOffset, horizon, 1, 0, 0);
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
        keyBits,
        keySlice);
  }

  public DigestQuery withHorizon(long newHorizon) {
    return new DigestQuery(kind, startOffset, endOffset, newHorizon, parts, keyBits, keySlice);
  }

  int partOf(long offset) {
    return (int) ((offset - startOffset) / width());
  }

  private long width() {
    return (endOffset - startOffset - 1) / parts + 1;
  }
}
