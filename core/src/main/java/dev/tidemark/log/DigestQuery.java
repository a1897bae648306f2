package dev.tidemark.log;

/**
 * Which digest of a log to compute. Replicas of one history give the same sums for it. End offsets
 * are exclusive.
 *
 * @param horizon at least {@code endOffset}; markers and records at or above it are ignored
 * @param parts the range is split into this many equal parts, each with a sum of its own
 * @param keyBits for a digest of records, only keys count whose hash ends in this many given bits
 * @param keySlice those bits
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

  /** What is summed. The order is part of the wire format. */
  public enum Kind {
    /**
     * Each batch's offset, leader epoch and stored CRC, and whether it is aborted. Reads only
     * headers.
     */
    BATCHES,
    /** The same, and a batch that does not match its CRC counts as damage. */
    CHECKED_BATCHES,
    /** The records that no compaction may remove, which are the same however far it has got. */
    LIVE_RECORDS,
    /** The same with the records that have no key, for gaps that no cleaner seems to have made. */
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
          "no digest of offsets %d to %d below %d in %d parts with %d key bits"
              .formatted(startOffset, endOffset, horizon, parts, keyBits));
    }
  }

  /** One sum of the batch headers in a range. */
  public static DigestQuery ofBatches(long startOffset, long endOffset, long horizon) {
    return new DigestQuery(Kind.BATCHES, startOffset, endOffset, horizon, 1, 0, 0);
  }

  /** A closer look at one part of this query's range. */
  public DigestQuery within(int part) {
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

  int partOf(long offset) {
    return (int) ((offset - startOffset) / width());
  }

  private long width() {
    return (endOffset - startOffset - 1) / parts + 1;
  }
}
