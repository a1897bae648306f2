package dev.tidemark.log;

import static dev.tidemark.log.manifest.Arrival.NO_TIME;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * When a log's records arrived. Owned by the log's shard.
 *
 * <p>Appends are noted in memory, by offset, so no change to a segment's file affects them. Where
 * nothing was noted, the file's modification time counts. That is right for a log that was written
 * as its records arrived, so such a log stores nothing. Any other puts its times into the manifest.
 * See docs/internals/decisions/0070-retention-counts-from-arrival.md.
 */
public final class ArrivalTimes {
  /** Closer times count as equal. A file's time can be this far behind the write that set it. */
  static final long PRECISION_MS = 1_000;

  /** Times are kept apart if they differ by this fraction of {@code segment.ms}. */
  private static final int STEPS = 16;

  private static final int MAX_RANGES_PER_SEGMENT = 2 * STEPS;
  private static final long COPY_STORE_INTERVAL_MS = 60_000;
  private static final long COPY_PAUSE_MS = 10_000;
  private static final long NONE = Long.MAX_VALUE;

  private final LogState state;

  /** By ascending offset. Records from before the log was opened can be missing. */
  private List<Arrival> known = List.of();

  private boolean hasReadManifest;
  private boolean hasNewRange;

  /** The lowest offset whose time has not been compared with its file's. */
  private long uncheckedOffset = NONE;

  /** The base offset of the segment that {@link #firstArrivalMs} belongs to. */
  private long firstSegment = NONE;

  private long firstArrivalMs = NO_TIME;

  /** The monotonic time since which nothing was appended. */
  private long idleSinceMs;

  private long nextStoreMs = Long.MIN_VALUE;

  ArrivalTimes(LogState state) {
    this.state = state;
    this.idleSinceMs = state.clock.monotonicMs();
  }

  // --- changes to the log ---

  /**
   * Call before the log's state includes the batch. An epoch marker has {@link Arrival#NO_TIME}.
   */
  void onAppended(BatchHeader batch, long timeMs) {
    Segment active = state.segments.active();
    if (active.size() == 0) {
      firstSegment = active.baseOffset();
      firstArrivalMs = NO_TIME;
    }
    if (firstArrivalMs == NO_TIME) {
      firstArrivalMs = timeMs;
    }
    long startOffset = state.logEndOffset();
    uncheckedOffset = Math.min(uncheckedOffset, startOffset);
    Arrival next = new Arrival(startOffset, batch.lastOffset() + 1, batch.leaderEpoch(), timeMs);
    if (active.size() > 0 && !known.isEmpty() && continues(known.getLast(), next)) {
      known.set(known.size() - 1, known.getLast().plus(next));
    } else {
      add(next);
    }
  }

  /**
   * Call after each write of batches. A file's time that is too early would expire them after a
   * crash, so the first write of a range does not leave that check to the next checkpoint.
   */
  void onWritten(long monotonicMs) throws IOException {
    idleSinceMs = monotonicMs;
    BackgroundFiles background = state.background();
    if (hasNewRange && background != null) {
      hasNewRange = false;
      long fileMs = state.dir.lastModifiedMs(state.segments.active().name());
      if (fileMs + PRECISION_MS < known.getLast().timeMs()) {
        store();
        background.commitManifest();
      }
    }
  }

  private boolean continues(Arrival last, Arrival next) {
    return last.endOffset() == next.startOffset()
        && (last.timeMs() == NO_TIME
            || next.timeMs() == NO_TIME
            || isSameStep(last.timeMs(), next.timeMs(), state.config().rollMs()));
  }

  /** The steps are the same on all replicas, so that the errors of copies do not add up. */
  private static boolean isSameStep(long oneMs, long otherMs, long periodMs) {
    long stepMs = Math.max(PRECISION_MS, periodMs / STEPS);
    return oneMs / stepMs == otherMs / stepMs;
  }

  private void add(Arrival next) {
    if (known.isEmpty()) {
      known = new ArrayList<>(1);
    }
    known.subList(0, indexOf(state.logStartOffset())).clear();
    known.add(next);
    hasNewRange = true;
    if (known.size() > state.segments.count() * MAX_RANGES_PER_SEGMENT) {
      known = thinned();
    }
  }

  /** Joins pairs of ranges within a segment, of which compaction can leave any number. */
  private List<Arrival> thinned() {
    List<Arrival> thinned = new ArrayList<>();
    for (int i = 0; i < known.size(); i++) {
      Arrival one = known.get(i);
      boolean joins =
          i + 1 < known.size()
              && one.endOffset() == known.get(i + 1).startOffset()
              && state.segments.floor(one.endOffset() - 1) == state.segments.floor(one.endOffset());
      thinned.add(joins ? one.plus(known.get(++i)) : one);
    }
    return thinned;
  }

  /** Call after the log end offset and the leader epochs were truncated, or the log was emptied. */
  void onTruncated() {
    long endOffset = state.logEndOffset();
    List<Arrival> kept = new ArrayList<>();
    for (Arrival one : known) {
      if (one.startOffset() < endOffset) {
        kept.add(one.endOffset() <= endOffset ? one : range(one.startOffset(), endOffset, one));
      }
    }
    known = kept;
    uncheckedOffset = Math.min(uncheckedOffset, endOffset);
  }

  private Arrival range(long startOffset, long endOffset, Arrival timed) {
    return range(startOffset, endOffset, timed.timeMs());
  }

  private Arrival range(long startOffset, long endOffset, long timeMs) {
    return new Arrival(
        startOffset, endOffset, state.epochs().epochForOffset(endOffset - 1), timeMs);
  }

  /**
   * The age that the active segment has for {@code segment.ms} with these records. Old timestamps
   * neither keep it from rolling and expiring, nor roll it for each batch of a backfill.
   */
  long activeAgeMs(long timestampMs, long arrivalMs, long nowMs) throws IOException {
    Segment active = state.segments.active();
    if (active.size() == 0) {
      return 0;
    }
    long byTimestampsMs = active.ageMs(timestampMs, nowMs);
    if (!countFrom(active.baseOffset()) || arrivalMs == NO_TIME) {
      return byTimestampsMs;
    }
    // After a restart only the timestamp is known, which costs a backfill one early roll.
    long firstMs = firstSegment == active.baseOffset() ? firstArrivalMs : active.firstMs();
    long byArrivalMs = firstMs == NO_TIME ? 0 : arrivalMs - firstMs;
    boolean isBackfill = timestampMs >= 0 && arrivalMs - timestampMs > state.config().rollMs();
    return isBackfill ? byArrivalMs : Math.max(byArrivalMs, byTimestampsMs);
  }

  // --- lookups ---

  /** Whether arrival times count for the retention of a segment or object that starts here. */
  public boolean countFrom(long offset) {
    int epoch = state.epochs().epochForOffset(Math.max(offset, state.logStartOffset()));
    return state.config().expiresByArrival(epoch);
  }

  /**
   * The times for a copy of these records; empty if they have only just arrived. Releases the
   * records if it throws.
   */
  public List<Arrival> toAnnounce(LogRead read) throws IOException {
    FileSlice slice = read.slice();
    if (slice == null || areNew(read.startOffset())) {
      return List.of();
    }
    return Failures.getOrUndo(() -> between(read.startOffset(), read.nextOffset()), slice::release);
  }

  private boolean areNew(long startOffset) {
    return !known.isEmpty()
        && known.getLast().startOffset() <= startOffset
        && Math.abs(state.clock.wallMs() - known.getLast().timeMs()) <= PRECISION_MS;
  }

  /**
   * The time by which these records had arrived, or {@link Arrival#NO_TIME}. A time after {@code
   * nowMs} is from a clock that was ahead, and would keep them for as long as that clock was wrong.
   * It gives way to the arrival of later records, or to the time for which the log has been idle.
   */
  public long latestMs(long startOffset, long endOffset, long nowMs) throws IOException {
    long latestMs = Arrival.latestMs(between(startOffset, endOffset), startOffset, endOffset);
    if (latestMs <= nowMs) {
      return latestMs;
    }
    long idleMs = state.clock.monotonicMs() - idleSinceMs;
    return between(endOffset, state.logEndOffset()).stream()
        .mapToLong(Arrival::timeMs)
        .filter(timeMs -> timeMs != NO_TIME && timeMs <= nowMs)
        .findFirst()
        .orElse(Math.max(0, nowMs - idleMs));
  }

  /** Ranges that cover the log between these offsets. */
  private List<Arrival> between(long startOffset, long endOffset) throws IOException {
    readManifest();
    List<Arrival> ranges = new ArrayList<>();
    long offset = Math.max(startOffset, state.logStartOffset());
    int index = indexOf(offset);
    while (offset < Math.min(endOffset, state.logEndOffset())) {
      boolean isKnown = index < known.size() && known.get(index).startOffset() <= offset;
      ranges.add(isKnown ? known.get(index++) : fromFile(offset, index));
      offset = ranges.getLast().endOffset();
    }
    return ranges;
  }

  /** The index of the first range that ends above the offset. */
  private int indexOf(long offset) {
    int low = 0;
    int high = known.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (known.get(middle).endOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * The range from an offset to the end of its segment, or to the known range at {@code next}. No
   * record arrived after its successors, which limits the error if a repair, a recovery or an
   * interrupted copy has written the file since.
   */
  private Arrival fromFile(long offset, int next) throws IOException {
    int index = state.segments.floor(offset);
    long endOffset = state.segments.endOffset(index, state.logEndOffset());
    long timeMs = fileTimeMs(state.segments.get(index));
    if (next < known.size()) {
      endOffset = Math.min(endOffset, known.get(next).startOffset());
      timeMs = earlier(timeMs, known.get(next).timeMs());
    }
    if (index + 1 < state.segments.count()
        && (next == known.size() || known.get(next).startOffset() > endOffset)) {
      timeMs = earlier(timeMs, fileTimeMs(state.segments.get(index + 1)));
    }
    return range(offset, endOffset, timeMs);
  }

  private static long fileTimeMs(Segment segment) throws IOException {
    return segment.size() == 0 ? NO_TIME : segment.fileTimeMs() + PRECISION_MS;
  }

  private static long earlier(long timeMs, long limitMs) {
    return limitMs == NO_TIME ? timeMs : Math.min(timeMs, limitMs);
  }

  // --- the manifest ---

  /** Adds the stored ranges whose records the log still has. */
  private void readManifest() throws IOException {
    if (hasReadManifest) {
      return;
    }
    long limit = known.isEmpty() ? state.logEndOffset() : known.getFirst().startOffset();
    List<Arrival> all = new ArrayList<>();
    for (Arrival stored : state.manifest.current().arrivals()) {
      Arrival kept = range(stored.startOffset(), Math.min(stored.endOffset(), limit), stored);
      if (kept.endOffset() > Math.max(kept.startOffset(), state.logStartOffset())
          && kept.leaderEpoch() == stored.leaderEpoch()) {
        all.add(kept);
      }
    }
    all.addAll(known);
    known = all;
    hasReadManifest = true;
  }

  /** Puts all times into the manifest, which the caller commits. */
  void store() throws IOException {
    known = between(0, state.logEndOffset());
    state.manifest.apply(new LogEdit.SetArrivals(List.copyOf(known)));
    nextStoreMs = state.clock.monotonicMs() + COPY_STORE_INTERVAL_MS;
    uncheckedOffset = NONE;
  }

  /**
   * Like {@link #store}, if a restart would take a wrong time from a file that has changed.
   *
   * @param mayWait whether there is a next call, for which the log then stays marked as changed
   */
  void storeIfNeeded(boolean mayWait) throws IOException {
    if (uncheckedOffset == NONE) {
      return;
    }
    for (int i = Math.max(0, state.segments.floor(uncheckedOffset));
        i < state.segments.count();
        i++) {
      long errorMs = fileErrorMs(i);
      if (errorMs > 0 && mayWait && isCopying()) {
        state.markChanged();
        return;
      }
      if (errorMs != 0) {
        store();
        return;
      }
    }
    uncheckedOffset = NONE;
  }

  /** A long copy of many partitions must not sync all their manifests at each checkpoint. */
  private boolean isCopying() {
    long nowMs = state.clock.monotonicMs();
    return nowMs < nextStoreMs && nowMs - idleSinceMs < COPY_PAUSE_MS;
  }

  /**
   * How much later a segment's file was written than its records arrived; 0 if that is harmless.
   */
  private long fileErrorMs(int index) throws IOException {
    Segment segment = state.segments.get(index);
    long endOffset = state.segments.endOffset(index, state.logEndOffset());
    long timeMs =
        Arrival.latestMs(between(segment.baseOffset(), endOffset), segment.baseOffset(), endOffset);
    if (timeMs == NO_TIME || segment.size() == 0) {
      return 0;
    }
    long fileMs = state.dir.lastModifiedMs(segment.name());
    long retentionMs = state.config().retentionMs();
    long periodMs = Math.min(state.config().rollMs(), retentionMs < 0 ? NONE : retentionMs);
    boolean isHarmless =
        Math.abs(fileMs - timeMs) <= PRECISION_MS
            || (fileMs > timeMs && isSameStep(fileMs, timeMs, periodMs));
    return isHarmless ? 0 : fileMs - timeMs;
  }
}
