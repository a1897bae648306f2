package dev.tidemark.log;

import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;

/**
 * Tells how old segments are, and how far a retention policy reaches in a tiered log, which never
 * applies one by itself.
 */
public final class SegmentAges {
  /** The result if no segment is due. */
  public static final long NONE = -1;

  private interface TimeRule {
    boolean isDue(int index) throws IOException;
  }

  private final PartitionLog log;
  private final LogState state;

  public SegmentAges(PartitionLog log) {
    this.log = log;
    this.state = log.state();
  }

  /** Whether the segment at this index is past {@code retentionMs}, which is -1 for no limit. */
  boolean isExpired(int index, long retentionMs, long nowMs) throws IOException {
    // The timestamp comes first, since it needs no file.
    return retentionMs >= 0
        && nowMs - state.segments.get(index).maxTimestampMs() > retentionMs
        && nowMs - agesFromMs(index, nowMs) > retentionMs;
  }

  /** The time from which the retention of the segment at this index counts. */
  long agesFromMs(int index, long nowMs) throws IOException {
    Segment segment = state.segments.get(index);
    long timeMs = Math.max(segment.maxTimestampMs(), arrivalMs(index, nowMs));
    return timeMs < 0 ? segment.largestTimestampMs() : timeMs;
  }

  /** When the last record of a segment arrived; negative if that does not count. */
  long arrivalMs(int index, long nowMs) throws IOException {
    return state.arrivals.countFrom(state.segments.get(index).baseOffset())
        ? state.arrivals.latestMs(
            state.segments.get(index).baseOffset(),
            state.segments.endOffset(index, state.logEndOffset()),
            nowMs)
        : Arrival.NO_TIME;
  }

  /**
   * The end of the oldest segments that are past retention, as in an untiered log. A limit of -1 is
   * none. Segments that end above {@code maxOffset} do not count.
   */
  public long expiredBelow(long retentionMs, long retentionBytes, long maxOffset)
      throws IOException {
    long nowMs = state.clock.expiryMs();
    return dueBelow(index -> isExpired(index, retentionMs, nowMs), retentionBytes, maxOffset);
  }

  /**
   * Like {@link #expiredBelow}, for local retention. A timestamp in the future keeps nothing. Nor
   * does a late arrival, since the records stay readable, and a backfill may exceed the disks.
   *
   * @param idleMs how long a segment stays after its last write, whatever its timestamps. Otherwise
   *     each append of a backfill would become an object.
   */
  public long agedBelow(long localMs, long localBytes, long idleMs, long maxOffset)
      throws IOException {
    long nowMs = state.clock.expiryMs();
    return dueBelow(
        index -> {
          Segment segment = state.segments.get(index);
          return localMs >= 0
              && nowMs - writtenMs(segment, nowMs) > localMs
              && (idleMs == 0 || nowMs - state.dir.lastModifiedMs(segment.name()) > idleMs);
        },
        // With 0 the active segment would always be due, and each append would become an object.
        localBytes == 0 ? 1 : localBytes,
        maxOffset);
  }

  private long writtenMs(Segment segment, long nowMs) throws IOException {
    long timestampMs = segment.largestTimestampMs();
    return timestampMs > nowMs ? state.dir.lastModifiedMs(segment.name()) : timestampMs;
  }

  /** No record below {@code offset} has a later timestamp. */
  public long newestMsBelow(long offset) throws IOException {
    long newestMs = -1;
    for (int i = 0;
        i < state.segments.count() && state.segments.get(i).baseOffset() < offset;
        i++) {
      newestMs = Math.max(newestMs, state.segments.get(i).maxTimestampMs());
    }
    log.activity().trackOpenFiles();
    return newestMs;
  }

  private long dueBelow(TimeRule rule, long maxBytes, long maxOffset) throws IOException {
    log.status().requireOpen();
    long bytes = state.segments.sizeInBytes();
    long due = NONE;
    try {
      for (int i = 0; i < state.segments.count() && bytes > 0; i++) {
        Segment segment = state.segments.get(i);
        long endOffset = state.segments.endOffset(i, log.logEndOffset());
        bytes -= segment.size();
        if (endOffset <= log.logStartOffset()) {
          continue;
        }
        if (endOffset > maxOffset || !((maxBytes >= 0 && bytes >= maxBytes) || rule.isDue(i))) {
          break;
        }
        due = endOffset;
      }
    } finally {
      log.activity().trackOpenFiles();
    }
    return due;
  }
}
