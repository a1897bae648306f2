package dev.tidemark.link;

import dev.tidemark.replica.PartitionLeader;
import org.jspecify.annotations.Nullable;

/**
 * How far a mirror partition has come, as its leader reports it.
 *
 * @param lagMs see {@link MirrorStatus#lagMs}
 */
public record MirrorPosition(
    long lagMs, long lastStableOffset, long highWatermark, long logEndOffset) {
  /** For a partition whose leader has not reported. */
  public static final MirrorPosition UNKNOWN = new MirrorPosition(-1, -1, -1, -1);

  /** {@link #UNKNOWN} unless the partition has a leader, and that leader is a mirror's. */
  public static MirrorPosition of(@Nullable PartitionLeader leader, @Nullable MirrorStatus status) {
    return leader == null || status == null
        ? UNKNOWN
        : new MirrorPosition(
            status.lagMs(),
            leader.lastStableOffset(),
            leader.highWatermark(),
            leader.log().logEndOffset());
  }

  /**
   * Whether the mirror has all that the source had committed this long ago. Unlike a comparison of
   * offsets, this is not misled by a tail that the source has lost.
   */
  boolean isCompleteAsOf(long msAgo) {
    return lagMs >= 0 && lagMs < msAgo;
  }

  /**
   * What keeps the mirror from a promotion without loss; null if nothing does.
   *
   * @param sourceEndOffset the source's log end offset, since {@code acks=1} records may lie above
   *     its high watermark
   * @param fencedMsAgo since when the source has taken no writes
   */
  public @Nullable String obstacleToPromotion(long sourceEndOffset, long fencedMsAgo) {
    if (highWatermark != sourceEndOffset || logEndOffset != sourceEndOffset) {
      return "ends at offset %d here, and at %d at the source"
          .formatted(highWatermark, sourceEndOffset);
    }
    if (lastStableOffset < highWatermark) {
      return "has an open transaction from offset %d on; let its producer end it, or wait for its timeout"
          .formatted(lastStableOffset);
    }
    return isCompleteAsOf(fencedMsAgo) ? null : "has not been compared with the source";
  }
}
