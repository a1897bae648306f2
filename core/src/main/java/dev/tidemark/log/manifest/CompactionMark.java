package dev.tidemark.log.manifest;

import java.nio.ByteBuffer;

/**
 * A leader's decision on what compaction removes. Replicas that have applied equal marks hold equal
 * records. See docs/internals/decisions/0049-the-leader-decides-compaction.md.
 *
 * @param compactedBelow among the records below it, only each key's last committed one stays
 * @param purgedBelow tombstones below it go too
 * @param purgeGeneration {@code compactedBelow} of the last mark that no fetching follower kept
 *     from purging
 * @param horizon the leader's high watermark. The transactions that start below {@code
 *     compactedBelow} end below it
 * @param horizonEpoch the leader epoch of the record before the horizon. The mark is void in a log
 *     that has another record there, as after an unclean election
 */
public record CompactionMark(
    long compactedBelow, long purgedBelow, long purgeGeneration, long horizon, int horizonEpoch) {
  public static final CompactionMark NONE = new CompactionMark(0, 0, 0, 0, -1);
  public static final int BYTES = 4 * Long.BYTES + Integer.BYTES;

  public CompactionMark {
    if (purgedBelow < 0
        || purgedBelow > purgeGeneration
        || purgeGeneration > compactedBelow
        || compactedBelow > horizon) {
      throw new IllegalArgumentException(
          "The offsets of a compaction mark must not decrease: %d, %d, %d, %d"
              .formatted(purgedBelow, purgeGeneration, compactedBelow, horizon));
    }
  }

  /** The mark that removes what either of two marks for the same records removes. */
  public CompactionMark max(CompactionMark other) {
    return new CompactionMark(
        Math.max(compactedBelow, other.compactedBelow),
        Math.max(purgedBelow, other.purgedBelow),
        Math.max(purgeGeneration, other.purgeGeneration),
        Math.max(horizon, other.horizon),
        Math.max(horizonEpoch, other.horizonEpoch));
  }

  /** The offset below which the markers of transactions without records may be removed. */
  public long markersPurgedBelow() {
    return purgeGeneration == compactedBelow ? purgedBelow : 0;
  }

  public ByteBuffer writeTo(ByteBuffer to) {
    return to.putLong(compactedBelow)
        .putLong(purgedBelow)
        .putLong(purgeGeneration)
        .putLong(horizon)
        .putInt(horizonEpoch);
  }

  /** Throws {@link IllegalArgumentException} if the offsets are out of order. */
  public static CompactionMark read(ByteBuffer from) {
    return new CompactionMark(
        from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getInt());
  }
}
