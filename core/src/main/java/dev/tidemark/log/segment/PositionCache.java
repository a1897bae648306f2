package dev.tidemark.log.segment;

import java.util.Arrays;

/**
 * Caches the file positions of the newest batches and of those at which a read stopped, so that
 * tailing and sequential readers need no index lookup. It takes about a kilobyte, which is freed
 * when the log is idle.
 */
public final class PositionCache {
  private static final int SLOTS_LOG2 = 6;
  private static final long EMPTY = -1;
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;

  private final long[] offsets = new long[1 << SLOTS_LOG2];
  private final int[] positions = new int[1 << SLOTS_LOG2];
  private final long[] segments = new long[1 << SLOTS_LOG2];

  public PositionCache() {
    Arrays.fill(offsets, EMPTY);
  }

  private static int slot(long offset) {
    return (int) ((offset * GOLDEN) >>> (Long.SIZE - SLOTS_LOG2));
  }

  /** Records the position of the batch whose base offset is {@code offset}. */
  public void put(long offset, long segmentBase, int position) {
    int slot = slot(offset);
    offsets[slot] = offset;
    segments[slot] = segmentBase;
    positions[slot] = position;
  }

  /** The position, or -1. */
  public int get(long offset, long segmentBase) {
    int slot = slot(offset);
    return offsets[slot] == offset && segments[slot] == segmentBase ? positions[slot] : -1;
  }

  void clear() {
    Arrays.fill(offsets, EMPTY);
  }
}
