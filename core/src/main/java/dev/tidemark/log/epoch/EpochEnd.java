package dev.tidemark.log.epoch;

/**
 * The end offset of a leader epoch, as in OffsetsForLeaderEpoch (KIP-101, KIP-279).
 *
 * @param epoch the largest known epoch at or below the requested one; -1 if undefined
 * @param endOffsetExclusive the first offset after that epoch; -1 if undefined
 */
public record EpochEnd(int epoch, long endOffsetExclusive) {
  public static final EpochEnd UNDEFINED = new EpochEnd(-1, -1);

  public boolean isUndefined() {
    return epoch < 0;
  }
}
