package dev.tidemark.cut;

import dev.tidemark.log.common.LogId;

/**
 * A partition's committed records, as its leader has reported them.
 *
 * @param endOffset the high watermark; in the result of a finish, the compaction horizon
 */
public record CutRange(LogId id, int leaderEpoch, long startOffset, long endOffset) {
  private static final int UNAVAILABLE = -1;

  /** Stands for a partition that no leader has reported. */
  public static CutRange unavailable(LogId id) {
    return new CutRange(id, UNAVAILABLE, 0, 0);
  }

  public boolean isAvailable() {
    return leaderEpoch != UNAVAILABLE;
  }
}
