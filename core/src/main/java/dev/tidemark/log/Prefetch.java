package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.OffsetIndex;
import dev.tidemark.log.segment.OffsetSearch;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the data for upcoming reads into the page cache on background threads, so that the reads do
 * not block their shard on the disk. It has no other effect: each read still checks leadership and
 * offsets. A failure is only logged here, and the read itself reports it.
 *
 * <p>An instance is used once, on the shard that owns the logs. If it {@linkplain #isEmpty is not
 * empty}, it must be started.
 */
public final class Prefetch {
  private static final Logger LOG = LoggerFactory.getLogger(Prefetch.class);

  /** A read may need two rounds: one for the offset index, and one for the batches it points to. */
  public static final int MAX_ROUNDS = 2;

  /**
   * The number of background queues per shard and log directory. It is small so that reads that
   * miss the page cache cannot occupy all background threads.
   */
  private static final int QUEUES = 2;

  /** Readers are usually sequential, so this many further reads of the same size are loaded too. */
  private static final int READS_AHEAD = 3;

  private static final int MAX_AHEAD_BYTES = 4 << 20;

  private final Map<String, List<FileSlice>> byLogDir = new LinkedHashMap<>(0);
  private int queue;
  private int bytesLeft;
  private int running;

  /**
   * Creates a prefetch for reads that together return at most {@code maxBytes}, or the first batch
   * if that is larger.
   */
  Prefetch(int maxBytes) {
    this.bytesLeft = Math.max(1, maxBytes);
  }

  /** Creates a prefetch to which {@code reads} adds. If that throws, nothing is left to start. */
  public static Prefetch plan(int maxBytes, Consumer<Prefetch> reads) {
    Prefetch prefetch = new Prefetch(maxBytes);
    Failures.runOrUndo(
        () -> reads.accept(prefetch),
        () -> prefetch.byLogDir.values().forEach(slices -> slices.forEach(FileSlice::release)));
    return prefetch;
  }

  /**
   * Runs {@code action} once a read of {@code log} would not wait for the disk, often immediately.
   */
  public static void before(
      PartitionLog log, long startOffset, int maxBytes, Background background, Runnable action) {
    before(log, startOffset, maxBytes, background, action, MAX_ROUNDS);
  }

  private static void before(
      PartitionLog log,
      long startOffset,
      int maxBytes,
      Background background,
      Runnable action,
      int roundsLeft) {
    if (roundsLeft == 0) {
      action.run();
      return;
    }
    Prefetch prefetch =
        plan(maxBytes, reads -> reads.add(log, startOffset, maxBytes, Long.MAX_VALUE));
    if (!prefetch.isEmpty()) {
      prefetch.start(
          background, () -> before(log, startOffset, maxBytes, background, action, roundsLeft - 1));
    } else {
      action.run();
    }
  }

  /** When a read can run without waiting for the disk. */
  public enum Ready {
    NOW,
    /** After this prefetch. The read must then be added to another prefetch, for the next round. */
    WHEN_LOADED,
    /** Unknown, because earlier reads have used up this prefetch's byte budget. */
    LATER
  }

  /**
   * Adds the data that {@link PartitionLog#read} would need with these arguments, and returns when
   * that read can run.
   */
  public Ready add(PartitionLog log, long startOffset, int maxBytes, long endOffsetExclusive) {
    if (startOffset < log.logStartOffset()
        || startOffset >= Math.min(endOffsetExclusive, log.logEndOffset())) {
      return Ready.NOW;
    }
    try {
      return add(log.stateForRead(), startOffset, Math.max(0, Math.min(maxBytes, bytesLeft)));
    } catch (IOException e) {
      LOG.debug("Cannot plan a read of {} at {}; the read reports it", log.id(), startOffset, e);
      return Ready.NOW;
    }
  }

  /** Deducts from the byte budget a read that an earlier prefetch is still loading. */
  public void reserve(int maxBytes) {
    bytesLeft -= Math.max(0, Math.min(maxBytes, bytesLeft));
  }

  private Ready add(LogState state, long startOffset, int maxBytes) throws IOException {
    int first = Math.max(0, state.segments.floor(startOffset));
    int bytesBefore = bytesLeft;
    Ready ready = add(state, state.segments.get(first), startOffset, maxBytes);
    if (ready == Ready.LATER || !mayEndBelow(state, first, startOffset)) {
      return ready;
    }
    int next = first + 1;
    while (next + 1 < state.segments.count() && state.segments.get(next).size() == 0) {
      next++;
    }
    int bytesAfter = bytesLeft;
    bytesLeft = bytesBefore; // the read uses only one of the two segments
    Segment following = state.segments.get(next);
    Ready nextReady =
        following.size() == 0 ? Ready.NOW : add(state, following, startOffset, maxBytes);
    bytesLeft = Math.min(bytesLeft, bytesAfter);
    return ready == Ready.NOW ? nextReady : ready;
  }

  /** Whether the rest of a segment may have no records, so that the read skips it. */
  private static boolean mayEndBelow(LogState state, int index, long offset) throws IOException {
    Segment segment = state.segments.get(index);
    int cached = state.positions().get(offset, segment.baseOffset());
    boolean hasRecords =
        cached >= 0
            ? segment.size() - cached > BatchScanner.SHORT_SCAN_BYTES
                || segment.emptyBatches().areAbsentFrom(cached)
            : !state.config().compact() && segment.emptyBatches().areAbsentFrom(0);
    if (hasRecords || index == state.segments.count() - 1) {
      return false;
    }
    OffsetIndex offsets = segment.offsetIndex();
    FileSlice entries = offsets.entries.sliceUnlessResident();
    if (entries != null) {
      entries.release();
      return true;
    }
    return offsets.positionBefore(offset) == offsets.lastPosition();
  }

  private Ready add(LogState state, Segment segment, long startOffset, int maxBytes)
      throws IOException {
    LogFile file = segment.file();
    int size = segment.size();
    long indexedOffset = OffsetSearch.checkedLookupOffset(startOffset);
    int exact = state.positions().get(startOffset, segment.baseOffset());
    int start = exact >= 0 ? exact : segment.offsetIndex().positionInMemoryBefore(indexedOffset);
    if (file.isResident(start, size - start)) {
      // Without an exact position the read's size is unknown. Deducting too much from the budget
      // would exclude later reads.
      bytesLeft -= exact >= 0 ? Math.min(maxBytes, size - start) : 0;
      return Ready.NOW;
    }
    if (bytesLeft <= 0) {
      return Ready.LATER;
    }
    OffsetIndex index = segment.offsetIndex();
    FileSlice entries = index.entries.sliceUnlessResident();
    if (entries != null) {
      addSlice(state, entries);
      bytesLeft -= Math.min(maxBytes, size - start);
      return Ready.WHEN_LOADED;
    }
    start = exact >= 0 ? exact : Math.min(Math.max(0, index.positionBefore(indexedOffset)), size);
    long latestStart =
        exact >= 0
            ? exact
            : index.boundaryAfter(Math.max(start, index.positionBefore(startOffset)), size);
    long end =
        index.boundaryAfter(latestStart + maxBytes, size) + (long) BatchScanner.SHORT_SCAN_BYTES;
    int length = (int) Math.max(0, Math.min(end, size) - start);
    bytesLeft -= Math.min(maxBytes, length);
    if (file.isResident(start, length)) {
      return Ready.NOW;
    }
    long ahead = Math.min((long) READS_AHEAD * length, MAX_AHEAD_BYTES);
    addSlice(state, file.slice(start, (int) Math.min(length + ahead, size - start)));
    FileSlice aborted = segment.txnIndex().sliceUnlessResident(MAX_AHEAD_BYTES);
    if (aborted != null) {
      addSlice(state, aborted);
    }
    return Ready.WHEN_LOADED;
  }

  private void addSlice(LogState state, FileSlice slice) {
    if (isEmpty()) {
      queue = Math.floorMod(state.id.dirName().hashCode(), QUEUES);
    }
    byLogDir.computeIfAbsent(logDirOf(state.dir), _ -> new ArrayList<>()).add(slice);
  }

  static String logDirOf(Directory partitionDirectory) {
    String path = partitionDirectory.path();
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  /** True if nothing has to be loaded. */
  public boolean isEmpty() {
    return byLogDir.isEmpty();
  }

  /**
   * Loads the added slices, of which there must be at least one. {@code done} runs in a later event
   * of the shard.
   */
  public void start(Background background, Runnable done) {
    Probe.COLD_READ.reached();
    running = byLogDir.size();
    var remaining = byLogDir.entrySet().iterator();
    try {
      while (remaining.hasNext()) {
        var next = remaining.next();
        submit(background, next.getKey(), next.getValue(), done);
      }
    } finally {
      remaining.forEachRemaining(one -> one.getValue().forEach(FileSlice::release));
    }
  }

  private void submit(Background background, String logDir, List<FileSlice> slices, Runnable done) {
    background.runOrRelease(
        "read " + queue + " in " + logDir,
        () -> loadAndRelease(slices),
        () -> slices.forEach(FileSlice::release),
        Reply.whenDone(failure -> {
          if (failure != null) {
            LOG.warn("Prefetching in {} failed", logDir, failure);
          }
          if (--running == 0) {
            done.run();
          }
        }));
  }

  private static boolean loadAndRelease(List<FileSlice> slices) {
    try {
      slices.forEach(Prefetch::load);
    } finally {
      slices.forEach(FileSlice::release);
    }
    return true;
  }

  private static void load(FileSlice slice) {
    try {
      slice.load();
    } catch (IOException e) {
      LOG.debug("Cannot load a slice; the read reports it", e);
    }
  }
}
