package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log segment: a file of batches with its offset, time and transaction indexes. Files are opened
 * on demand and closed when idle.
 */
public final class Segment {
  static final long UNKNOWN = Long.MIN_VALUE;
  private static final long MAX_AHEAD_MS = 86_400_000;
  private static final long GOLDEN = 0x9E3779B97F4A7C15L;
  private static final List<String> DELETION_ORDER =
      List.of(FileNames.LOG, FileNames.OFFSET_INDEX, FileNames.TIME_INDEX, FileNames.TXN_INDEX);

  private final Directory dir;
  private final long baseOffset;
  private final long createdMs;
  private final EmptyBatches emptyBatches;
  private @Nullable OffsetIndex offsetIndex;
  private @Nullable TimeIndex timeIndex;
  private @Nullable TxnIndex txnIndex;
  private @Nullable TxnIndexSums txnSums;
  private int size;
  private int bytesSinceIndexEntry;
  private long maxTimestampMs = UNKNOWN;
  private long offsetOfMaxTimestamp;
  private long firstTimestampMs = UNKNOWN;
  private long fileTimeMs = UNKNOWN;
  private @Nullable SegmentSuffix suffix;
  private @Nullable LogFile file;
  private @Nullable LogFile keptFile; // idle, but open: see keepOpenUntilSynced
  private boolean keepsFile;
  private boolean used;
  private boolean dirty;
  private boolean indexesDirty;
  private boolean sealed;
  private boolean rebuilt;
  private int pins;
  private boolean closeWhenUnpinned;
  private boolean isUnchecked;
  private boolean exists;

  public Segment(Directory dir, long baseOffset, int size, long createdMs) {
    this.dir = dir;
    this.baseOffset = baseOffset;
    this.size = size;
    this.createdMs = createdMs;
    this.emptyBatches = new EmptyBatches(size);
    this.txnSums = size == 0 ? TxnIndexSums.EMPTY : null;
  }

  /** Restores a segment from its summary. The file is checked on first use. */
  public static Segment resumed(Directory dir, SegmentSummary summary, long createdMs) {
    Segment segment = new Segment(dir, summary.baseOffset(), summary.size(), createdMs);
    segment.maxTimestampMs = summary.maxTimestampMs();
    segment.offsetOfMaxTimestamp = summary.offsetOfMaxTimestamp();
    segment.bytesSinceIndexEntry = summary.size();
    if (summary.txnSums() != null) {
      segment.txnSums = summary.txnSums();
    }
    segment.isUnchecked = true;
    return segment;
  }

  /** A snapshot of the segment with its own file handles and indexes, for a {@code LogView}. */
  public Segment copyIn(Directory readOnly) {
    Segment copy = resumed(readOnly, summary(), createdMs);
    copy.isUnchecked = isUnchecked;
    return copy;
  }

  /** The input for {@link #resumed}. */
  public SegmentSummary summary() {
    return new SegmentSummary(baseOffset, size, maxTimestampMs, offsetOfMaxTimestamp, txnSums);
  }

  public long baseOffset() {
    return baseOffset;
  }

  public String name() {
    return FileNames.of(baseOffset, FileNames.LOG);
  }

  public String path() {
    return dir.path() + "/" + name();
  }

  /** The size of the complete batches, in bytes. */
  public int size() {
    return size;
  }

  public EmptyBatches emptyBatches() {
    return emptyBatches;
  }

  public OffsetIndex offsetIndex() {
    if (offsetIndex == null) {
      offsetIndex = new OffsetIndex(dir, baseOffset);
    }
    return offsetIndex;
  }

  public ByteBuffer unwrittenIndexEntries() {
    return offsetIndex == null ? ByteBuffer.allocate(0) : offsetIndex.entries.copyUnwritten();
  }

  private TimeIndex timeIndex() {
    if (timeIndex == null) {
      timeIndex = new TimeIndex(dir, baseOffset);
    }
    return timeIndex;
  }

  public TxnIndex txnIndex() {
    if (txnIndex == null) {
      txnIndex = new TxnIndex(dir, this);
    }
    return txnIndex;
  }

  /** What the transaction index must contain; null until it has been read. */
  public @Nullable TxnIndexSums txnSums() {
    return txnSums;
  }

  public void setTxnSums(TxnIndexSums sums) {
    txnSums = sums;
  }

  public LogFile file() throws IOException {
    used = true;
    closeWhenUnpinned = false;
    if (keptFile != null) {
      file = keptFile;
      keptFile = null;
    }
    LogFile opened = file;
    if (opened == null) {
      if (isUnchecked || size > 0) {
        checkUnchanged();
      }
      opened = dir.open(name(), OpenMode.READ_WRITE);
      file = opened;
      exists = true;
    }
    return opened;
  }

  /**
   * Checks that the file still has the expected size. Call before opening it, since opening a
   * missing file would create an empty one.
   */
  private void checkUnchanged() throws IOException {
    long bytes = dir.exists(name()) ? dir.size(name()) : 0;
    if (isUnchecked && bytes != size) {
      String message =
          "%s has %d bytes, but had %d when the broker last ran: it was changed or lost meanwhile; if no other replica has the records, restore it from a backup"
              .formatted(path(), bytes, size);
      throw bytes < size ? CorruptLogException.ofLoss(message) : new CorruptLogException(message);
    }
    requireFileSize(bytes);
    isUnchecked = false;
  }

  public void requireFileSize(long fileBytes) throws CorruptLogException {
    if (fileBytes < size) {
      throw CorruptLogException.ofLoss(
          "%s has %d of its %d bytes: it was deleted or shortened"
              .formatted(path(), fileBytes, size));
    }
  }

  /** False for a new log's first segment until the first append creates its file. */
  public boolean exists() {
    return exists || size > 0;
  }

  /** Creates the files of a new segment. */
  public void create() throws IOException {
    LogFile created = file();
    created.truncate(0);
    clearIndexes();
    dirty = true;
  }

  /** Creates the empty index files of a new segment, so that no append has to. */
  public void createIndexes() throws IOException {
    offsetIndex().entries.complete();
    timeIndex().entries.complete();
  }

  // --- appending ---

  /**
   * Writes batches at the end. Each becomes part of the segment only with a call to {@link
   * #onAppended}.
   */
  public void write(ByteBuffer batches) throws IOException {
    if (batches.remaining() > Integer.MAX_VALUE - size) { // only compaction gets here; appends roll
      throw new IOException(
          "segment %d would exceed 2 GiB; keep segment.bytes of compacted topics at 1 GiB or less"
              .formatted(baseOffset));
    }
    dirty = true;
    file().write(batches, size);
  }

  /** Extends the segment over the next batch in its file, and updates the indexes. */
  public void onAppended(BatchHeader batch, int indexIntervalBytes) throws IOException {
    long lastOffset = batch.lastOffset();
    updateMaxTimestamp(batch);
    if (bytesSinceIndexEntry > indexIntervalBytes) {
      offsetIndex().append(lastOffset, size);
      timeIndex().append(maxTimestampMs, offsetOfMaxTimestamp);
      bytesSinceIndexEntry = 0;
    }
    if (size == 0) {
      firstTimestampMs = EpochMarker.is(batch) ? UNKNOWN : batch.maxTimestampMs();
    }
    indexesDirty = true;
    int bytes = (int) batch.sizeInBytes();
    bytesSinceIndexEntry += bytes;
    size += bytes;
    emptyBatches.onAppended(batch, size);
  }

  public void updateMaxTimestamp(BatchHeader batch) throws IOException {
    if (batch.maxTimestampMs() > maxTimestampMs()) {
      maxTimestampMs = batch.maxTimestampMs();
      offsetOfMaxTimestamp = batch.lastOffset();
    }
  }

  /** Whether the file format allows the next batches here, whatever the topic's configs say. */
  public boolean canHold(int bytes, long lastOffset) {
    return bytes <= Integer.MAX_VALUE - size && lastOffset - baseOffset <= Integer.MAX_VALUE;
  }

  /** Whether the next batches need a new segment. Relative offsets must fit an int (KAFKA-6264). */
  public boolean mustRoll(int bytes, long lastOffset, long ageMs, LogConfig config)
      throws IOException {
    if (size == 0) {
      return lastOffset - baseOffset > Integer.MAX_VALUE;
    }
    return size > config.segmentBytes() - bytes
        || lastOffset - baseOffset > Integer.MAX_VALUE
        || isAnIndexFull(config.indexBytes())
        || ageMs > config.rollMs() - jitterMs(config);
  }

  /**
   * The jitter that keeps logs that were created together from rolling at the same time. Constant
   * for a given segment.
   */
  private long jitterMs(LogConfig config) {
    long bound = Math.min(config.segmentJitterMs(), config.rollMs());
    return bound <= 0 ? 0 : Math.floorMod(path().hashCode() * GOLDEN, bound);
  }

  /**
   * An index has at most one entry per batch, and one from {@link #seal}. A small segment thus
   * needs no count of its entries, which takes system calls once its files have been closed.
   */
  private boolean isAnIndexFull(int maxBytes) throws IOException {
    int maxTimeEntries = maxEntries(TimeIndex.ENTRY_BYTES, maxBytes); // the lower of the two limits
    return size / BatchHeader.SIZE + 1 >= maxTimeEntries
        && (offsetIndex().entries.count() >= maxEntries(OffsetIndex.ENTRY_BYTES, maxBytes)
            || timeIndex().entries.count() >= maxTimeEntries);
  }

  private static int maxEntries(int entryBytes, int maxBytes) {
    return Math.max(1, maxBytes / entryBytes - 1);
  }

  /** The span of the timestamps with a new one, or without timestamps the time since creation. */
  public long ageMs(long newestTimestampMs, long nowMs) throws IOException {
    return firstTimestampMs() >= 0 && newestTimestampMs >= 0
        ? newestTimestampMs - firstTimestampMs()
        : nowMs - createdMs;
  }

  private long firstTimestampMs() throws IOException {
    if (firstTimestampMs == UNKNOWN) {
      BatchScanner scanner = new BatchScanner(file(), 0, size, BatchHeader.SIZE);
      do {
        if (!scanner.next()) {
          return -1;
        }
      } while (EpochMarker.is(scanner.header()));
      firstTimestampMs = scanner.header().maxTimestampMs();
    }
    return firstTimestampMs;
  }

  /** The timestamp of the first batch, or the segment's creation time if there is none. */
  public long firstMs() throws IOException {
    return firstTimestampMs() >= 0 ? firstTimestampMs() : createdMs;
  }

  /** The part of a sealed segment from {@code offset} on. Repeating a call reads no file. */
  public SegmentSuffix from(long offset) throws IOException {
    if (suffix == null || suffix.offset() != offset) {
      suffix = SegmentSuffix.of(this, offset);
    }
    return suffix;
  }

  /**
   * The time from which a record with this timestamp ages. A timestamp that is more than a day
   * ahead is a producer's mistake, and gives way to the file's modification time.
   */
  public long agesFromMs(long timestampMs, long nowMs) throws IOException {
    return timestampMs - MAX_AHEAD_MS > nowMs ? dir.lastModifiedMs(name()) : timestampMs;
  }

  /** Completes the indexes after the last append. */
  public void seal() throws IOException {
    timeIndex().append(maxTimestampMs(), offsetOfMaxTimestamp());
    offsetIndex().entries.complete();
    timeIndex().entries.complete();
    txnIndex().onSealed();
    sealed = true;
    dirty = true;
  }

  private void writeIndexes() throws IOException {
    if (offsetIndex != null) {
      offsetIndex.entries.writeOut();
    }
    if (timeIndex != null) {
      timeIndex.entries.writeOut();
    }
  }

  // --- searching ---

  /**
   * The position of the first batch that ends at or after {@code offset}, or the segment's size.
   */
  public int positionOf(long offset) throws IOException {
    return OffsetSearch.findUnchecked(this, offset);
  }

  /**
   * Like {@link #positionOf}, but throws at a damaged base offset, which would mislead a reader.
   */
  public int checkedPositionOf(long offset) throws IOException {
    return OffsetSearch.find(this, offset).position();
  }

  /** A cursor for the few batches between two index entries. */
  public BatchCursor cursor(int position) throws IOException {
    return cursor(position, BatchScanner.SHORT_SCAN_BYTES);
  }

  public BatchCursor cursor(int position, int readBytes) throws IOException {
    return new BatchCursor(
        file(), position, size, BatchScanner.bufferFor(size - position, readBytes), baseOffset);
  }

  /**
   * A cursor whose current batch is at a position from the offset index. Null unless that batch and
   * its entry confirm each other, since no checksum covers the index.
   */
  @Nullable BatchCursor cursorOnIndexed(int position) throws IOException {
    if (position <= 0 || position >= size) {
      return null;
    }
    BatchCursor cursor = cursor(position);
    try {
      cursor.next();
    } catch (CorruptLogException e) {
      if (CorruptLogException.isLoss(e)) {
        throw e;
      }
      return null;
    }
    return offsetIndex().contains(cursor.header().lastOffset(), position) ? cursor : null;
  }

  BatchScanner shortScan(int position) throws IOException {
    return new BatchScanner(file(), position, size, BatchScanner.SHORT_SCAN_BYTES);
  }

  /** For recovery, which must get past damage. */
  public BatchScanner uncheckedScan(int position) throws IOException {
    return new BatchScanner(file(), position, size, BatchScanner.LONG_SCAN_BYTES);
  }

  /** The position from which to scan for the first batch with at least this timestamp. */
  public int positionBeforeTime(long timestampMs) throws IOException {
    return new TimeIndexSearch(this, timeIndex()).positionBefore(timestampMs);
  }

  /** The largest timestamp of the records, or -1 if they have none. */
  public long maxTimestampMs() throws IOException {
    if (maxTimestampMs == UNKNOWN) {
      setMaxTimestamp(timeIndex().lastEntry());
    }
    return maxTimestampMs;
  }

  /**
   * Loads the largest timestamp without trusting the time index. For the startup, since it scans.
   */
  public void loadMaxTimestamp(long nowMs) throws IOException {
    var end = new SegmentBoundary(size, Long.MAX_VALUE);
    setMaxTimestamp(
        new TimeIndexSearch(this, timeIndex())
            .findMax(end, TimeIndexSearch.STARTUP_SCAN_BYTES, nowMs));
  }

  /** The largest timestamp after a truncation. May scan the whole segment. */
  public TimeIndex.Entry maxTimestampBefore(SegmentBoundary end, long nowMs) throws IOException {
    return maxTimestampMs >= 0 && offsetOfMaxTimestamp < end.endOffset()
        ? new TimeIndex.Entry(maxTimestampMs, offsetOfMaxTimestamp)
        : new TimeIndexSearch(this, timeIndex()).findMax(end, Integer.MAX_VALUE, nowMs);
  }

  private void setMaxTimestamp(TimeIndex.Entry max) {
    maxTimestampMs = max.timestampMs();
    offsetOfMaxTimestamp = max.offset();
  }

  /** The last offset of the batch with the largest timestamp. */
  private long offsetOfMaxTimestamp() throws IOException {
    maxTimestampMs();
    return offsetOfMaxTimestamp;
  }

  /** Whether {@link #largestTimestampMs} needs no I/O. */
  public boolean isLargestTimestampCached() {
    return maxTimestampMs >= 0;
  }

  /**
   * The time that retention.ms applies to: the largest timestamp, or else the file's modification
   * time.
   */
  public long largestTimestampMs() throws IOException {
    return maxTimestampMs() >= 0 ? maxTimestampMs() : dir.lastModifiedMs(name());
  }

  /** The file's modification time as of the first call, so that later writes do not count. */
  public long fileTimeMs() throws IOException {
    if (fileTimeMs == UNKNOWN) {
      fileTimeMs = dir.lastModifiedMs(name());
    }
    return fileTimeMs;
  }

  // --- opening ---

  /** Whether the indexes exist and pass a sanity check. */
  public boolean indexesLookValid() throws IOException {
    return offsetIndex().entries.looksValid()
        && timeIndex().entries.looksValid()
        && !TxnIndexChecksum.mismatches(dir, baseOffset);
  }

  /**
   * Scans from the last index entry to the end. Returns the offset after the last batch, or -1 if
   * the file ends with a partial batch or the index is wrong.
   */
  public long findEnd(int indexIntervalBytes) throws IOException {
    int start = offsetIndex().lastPosition();
    if (start < 0 || (start > 0 && start >= size)) {
      return -1;
    }
    long end = baseOffset;
    BatchScanner scanner = shortScan(start);
    while (scanner.next()) {
      BatchHeader batch = scanner.header();
      if (batch.baseOffset() < end) {
        return -1;
      }
      end = batch.lastOffset() + 1;
    }
    bytesSinceIndexEntry = Math.min(size - start, indexIntervalBytes + 1);
    return scanner.fault() == null ? end : -1;
  }

  /** Whether the last batch ends before {@code offset}, which indicates a gap in the offsets. */
  public boolean endsBelow(long offset) throws IOException {
    long end = baseOffset;
    BatchScanner scanner = shortScan(Math.max(0, offsetIndex().lastPosition()));
    while (scanner.next()) {
      end = scanner.header().lastOffset() + 1;
    }
    return end < offset;
  }

  /** Clears the indexes and the state derived from them, before recovery rescans the file. */
  public void startRebuild() throws IOException {
    clearIndexes();
    txnIndex().reset();
    rebuilt = true;
    size = 0;
    emptyBatches.onTruncated(0);
    dirty = true;
  }

  /** Whether recovery has emptied the transaction index, which the producer replay must refill. */
  public boolean isRebuilt() {
    return rebuilt;
  }

  private void clearIndexes() throws IOException {
    indexesDirty = true;
    offsetIndex().entries.truncate(0);
    timeIndex().entries.truncate(0);
    bytesSinceIndexEntry = 0;
    maxTimestampMs = TimeIndex.NO_TIMESTAMP;
    offsetOfMaxTimestamp = baseOffset;
    firstTimestampMs = UNKNOWN;
  }

  // --- truncating ---

  /**
   * Removes the batch at {@code position} and all later ones, so that the segment ends at {@code
   * offset}. The caller truncates the file and the transaction index.
   */
  public void truncate(int position, long offset, TimeIndex.Entry maxTimestamp) throws IOException {
    indexesDirty = true;
    offsetIndex().truncate(offset);
    timeIndex().truncate(offset);

    size = position;
    emptyBatches.onTruncated(position);
    suffix = null;
    sealed = false;
    if (position == 0) {
      clearIndexes();
    } else {
      setMaxTimestamp(maxTimestamp);
      bytesSinceIndexEntry = size - offsetIndex().lastPosition();
    }
    dirty = true;
  }

  /**
   * Closes the segment for good. Returns the names that {@link #markDeleted} may give its files.
   */
  public List<String> closeForDeletion() throws IOException {
    keepsFile = false;
    close();
    return DELETION_ORDER.stream()
        .map(suffix -> FileNames.of(baseOffset, suffix) + FileNames.DELETED)
        .toList();
  }

  /** Renames a segment's files to {@code .deleted}. */
  public static void markDeleted(Directory dir, long baseOffset) throws IOException {
    // A cleaned segment inherits the markers.
    boolean keepsMarkers = dir.exists(FileNames.of(baseOffset, FileNames.LOG) + FileNames.SWAP);
    if (!keepsMarkers) {
      SegmentMarkers.delete(dir, baseOffset);
    }
    TxnIndexChecksum.delete(dir, baseOffset);
    for (String suffix : DELETION_ORDER) {
      String old = FileNames.of(baseOffset, suffix);
      if (dir.exists(old)) {
        dir.rename(old, old + FileNames.DELETED);
      }
    }
    if (!keepsMarkers) {
      SegmentMarkers.deleteSparse(dir, baseOffset);
    }
  }

  // --- syncing and closing ---

  public boolean isDirty() {
    return dirty;
  }

  /** Whether any file may be unsynced, including the indexes that recovery would rebuild. */
  public boolean isAnythingDirty() {
    return dirty || indexesDirty;
  }

  public void markDirty() {
    dirty = true;
  }

  /** Makes the next flush sync the indexes too, which an earlier process has completed. */
  public void markSealed() {
    sealed = true;
  }

  /**
   * Keeps the log file open until its next sync, even if it is idle. Only then is that sync sure to
   * report a failure of the kernel's own write-back.
   */
  public void keepOpenUntilSynced() {
    keepsFile = dirty;
  }

  /**
   * Syncs a file that was {@linkplain #keepOpenUntilSynced kept open}, before it is closed. Blocks.
   */
  public void syncIfKeptOpen() throws IOException {
    if (keepsFile) {
      file().sync();
      keepsFile = false;
    }
  }

  /** Records that the caller has synced all of the segment's files by other means. */
  public void markSynced() {
    dirty = false;
    indexesDirty = false;
  }

  /**
   * Returns the files to sync, and keeps them open until {@link #unpin}. Omits the active segment's
   * offset and time indexes, which can be rebuilt.
   */
  public List<LogFile> takeUnsynced() throws IOException {
    List<LogFile> files = new ArrayList<>(4);
    files.add(file());
    if (sealed) {
      files.add(offsetIndex().entries.open());
      files.add(timeIndex().entries.open());
      indexesDirty = false;
    }
    LogFile aborted = txnIndex().fileIfAny();
    if (aborted != null) {
      files.add(aborted);
    }
    dirty = false;
    keepsFile = false;
    pins++;
    return files;
  }

  public void unpin() throws IOException {
    pins--;
    if (pins == 0 && closeWhenUnpinned) {
      close();
    }
  }

  /** Closes the files if they were not used since the previous call. */
  public void closeIfIdle() throws IOException {
    if (!used && hasOpenFiles()) {
      writeIndexes();
      close();
    }
    used = false;
  }

  /** Whether the log file is open or an index is loaded. */
  public boolean hasOpenFiles() {
    return file != null || offsetIndex != null || timeIndex != null || txnIndex != null;
  }

  public void close() throws IOException {
    if (pins > 0) {
      closeWhenUnpinned = true;
      return;
    }
    closeIndexes();
    if (!keepsFile) {
      closeFile();
    } else if (file != null) {
      keptFile = file;
      file = null;
    }
  }

  /** Closes the files even if a flush is in progress. */
  public void closeNow() throws IOException {
    closeIndexes();
    closeFile();
  }

  private void closeIndexes() throws IOException {
    closeWhenUnpinned = false;
    if (offsetIndex != null) {
      offsetIndex.entries.close();
      offsetIndex = null;
    }
    if (timeIndex != null) {
      timeIndex.entries.close();
      timeIndex = null;
    }
    if (txnIndex != null) {
      txnIndex.close();
      txnIndex = null;
    }
  }

  private void closeFile() throws IOException {
    LogFile open = file == null ? keptFile : file;
    if (open != null) {
      open.close();
      file = null;
      keptFile = null;
    }
  }
}
