package dev.tidemark.server.fs;

import java.util.List;
import java.util.stream.Stream;

/**
 * Estimates which ranges of a file are in the page cache: the tail that was written in the last
 * seconds, and ranges that were just loaded. The JDK cannot query the kernel without mapping the
 * file. A false negative costs a reader one trip to a background thread; a false positive costs a
 * disk read on the shard.
 *
 * <p>Writes are reported by one thread at a time; everything else is thread-safe.
 */
public final class ResidentRanges {
  /**
   * Written bytes are assumed to stay resident for one to two periods of this length. Linux starts
   * writeback after 30 s.
   */
  static final long WRITE_PERIOD_NS = 10_000_000_000L;

  /** At most this many bytes at the end of a fast-growing file are assumed to be resident. */
  static final long MAX_WRITTEN_BYTES = 32 << 20;

  static final long LOADED_NS = 2_000_000_000L;

  /** How many readers at different positions of one file can be tracked. */
  private static final int MAX_LOADED_RANGES = 8;

  private record Range(long start, long end, long sinceNs) {}

  /**
   * The first positions written in the previous and the current period, and the current period's
   * start time.
   */
  private record Written(long previousStart, long start, long sinceNs) {}

  private static final Written NOTHING = new Written(Long.MAX_VALUE, Long.MAX_VALUE, 0);

  private volatile Written written = NOTHING;
  private volatile long writtenEnd = -1;
  private volatile List<Range> loaded = List.of();

  void onWritten(long start, long end, long nowNs) {
    Written last = written;
    long ageNs = nowNs - last.sinceNs;
    if (start != writtenEnd || ageNs >= 2 * WRITE_PERIOD_NS) {
      written = new Written(start, start, nowNs);
    } else if (ageNs >= WRITE_PERIOD_NS) {
      written = new Written(last.start, start, nowNs);
    }
    writtenEnd = end;
  }

  public synchronized void onLoaded(long start, long end, long nowNs) {
    loaded =
        Stream.concat(Stream.of(new Range(start, end, nowNs)), loaded.stream())
            .filter(range -> nowNs - range.sinceNs < LOADED_NS)
            .limit(MAX_LOADED_RANGES)
            .toList();
  }

  public boolean contains(long start, long end, long nowNs) {
    if (isJustWritten(start, end, nowNs)) {
      return true;
    }
    for (Range range : loaded) {
      if (range.start <= start && end <= range.end && nowNs - range.sinceNs < LOADED_NS) {
        return true;
      }
    }
    return false;
  }

  private boolean isJustWritten(long start, long end, long nowNs) {
    Written last = written;
    long lastEnd = writtenEnd;
    long ageNs = nowNs - last.sinceNs;
    return ageNs < 2 * WRITE_PERIOD_NS
        && start >= (ageNs < WRITE_PERIOD_NS ? last.previousStart : last.start)
        && start >= lastEnd - MAX_WRITTEN_BYTES
        && end <= lastEnd;
  }
}
