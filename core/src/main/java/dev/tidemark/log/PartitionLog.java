package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.protocol.InflationBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition: record batches in ascending offsets, on disk in Apache Kafka's layout.
 * Owned by one shard; only {@link #open} and the work of a {@link FlushTask} may run elsewhere.
 * Offsets named end are exclusive. After a write or a sync failed the log refuses appends until it
 * is opened again ({@link LogOpening#afterFailure}), because nobody knows what the disk holds;
 * reads go on.
 */
public final class PartitionLog implements AutoCloseable {
  private final LogState state;
  private final Retention retention;
  private final LogUse use;
  private final LogStatus status;
  private @Nullable LogAppender appender;
  private @Nullable LogFaults faults;

  private PartitionLog(LogState state) {
    this.state = state;
    state.cleanEnd.opened(state.logEndOffset);
    this.retention = new Retention(state);
    this.status = new LogStatus(this);
    this.use = new LogUse(this, state, retention, status);
  }

  /**
   * Opens the log in {@code folder}, or creates it. Blocks: after an unclean stop for as long as it
   * takes to read what lies above the recovery point. May run on a background thread.
   *
   * @throws CorruptLog when bytes that were synced before are damaged
   * @throws IOException also when the folder belongs to another topic id
   */
  public static PartitionLog open(
      LogId id, Directory folder, LogSettings settings, LogOpening opening, Clock clock)
      throws IOException {
    return new PartitionLog(LogRecovery.open(id, folder, settings, opening, clock));
  }

  /**
   * Makes a log of what is known of it. No file is touched before the log is used; if it finds them
   * changed then, that use fails.
   *
   * @param cleanStop true when the summary was made after everything was synced
   * @throws CorruptLog when the summary contradicts itself
   */
  public static PartitionLog resume(
      LogId id,
      Directory folder,
      LogSettings settings,
      LogSummary left,
      boolean cleanStop,
      Clock clock)
      throws CorruptLog {
    return new PartitionLog(LogResumption.resume(id, folder, settings, left, cleanStop, clock));
  }

  /** An empty log. It touches no file until it is written to or {@code folder} is created. */
  public static PartitionLog empty(
      LogId id, NewLogDirectory folder, LogSettings settings, Clock clock) {
    LogState state = new LogState(id, folder, settings, clock);
    state.segments.add(new Segment(folder, 0, 0, clock.wallMs()));
    state.unsynced.noteWritten(FileNames.METADATA);
    return new PartitionLog(state);
  }

  /** For a resumed log whose files were checked, as {@link #open} does by itself. Blocks. */
  public void markSegments() {
    SegmentMarkers.complete(state);
  }

  /** False of an {@link #empty} log until its directory exists. */
  public boolean hasDirectory() {
    return !(state.folder instanceof NewLogDirectory awaited) || awaited.isCreated();
  }

  /** What {@link #resume} needs; null when the log must be opened by its files next time. */
  public @Nullable LogSummary summary() {
    return failure() == null ? LogSummary.of(state) : null;
  }

  public LogId id() {
    return state.id;
  }

  public Directory folder() {
    return state.folder;
  }

  public LogSettings settings() {
    return state.settings;
  }

  /** Takes effect with the next call. */
  public void updateSettings(LogSettings settings) {
    state.settings = settings;
    appender = null; // it holds what it derived from them
    use.touch();
  }

  // --- appending ---

  /**
   * Appends what a Produce request or a coordinator hands over, from position to limit. Offsets and
   * leader epoch are set in place, so the buffer must be writable; its bounds are kept. Not synced.
   * Of a batch that was appended before, the first offsets come back and nothing is written.
   *
   * @throws RefusedAppend when the records break a rule; nothing was written
   * @throws IOException when the disk fails; the log takes no more appends then
   */
  public AppendResult append(ByteBuffer records, int leaderEpoch, AppendOrigin origin)
      throws RefusedAppend, IOException {
    requireWritable();
    try {
      return appender().append(records, leaderEpoch, origin);
    } catch (IOException e) {
      throw status.failed("append", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("append", e);
    }
  }

  /** A batch of a client, from position to limit, to be checked and then appended. */
  public ClientBatch clientBatch(ByteBuffer records) {
    return appender().clientBatch(records);
  }

  /**
   * Checks {@code batch} if that is little work within {@code budget}.
   *
   * @return false when it is more; the batch is then to be checked by itself, in the background
   * @throws RefusedAppend when it breaks a rule
   */
  public boolean checkIfSmall(ClientBatch batch, InflationBudget budget) throws RefusedAppend {
    return appender().checkIfSmall(batch, budget);
  }

  /** Appends a batch that was checked, as {@link #append(ByteBuffer, int, AppendOrigin)} does. */
  public AppendResult append(ClientBatch checked, int leaderEpoch)
      throws RefusedAppend, IOException {
    requireWritable();
    try {
      return appender().append(checked, leaderEpoch);
    } catch (IOException e) {
      throw status.failed("append", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("append", e);
    }
  }

  /**
   * Appends batches with the offsets and epochs that the leader gave them. They must begin at the
   * log end offset or above it; only an empty log also takes a batch that begins below and holds
   * it, because log start offsets need not be batch bounds (KAFKA-6975). A batch cut off at the end
   * is left out; the result's offsets are -1 when there was no whole one.
   */
  public AppendResult appendReplicated(ByteBuffer records) throws RefusedAppend, IOException {
    requireWritable();
    try {
      return appender().appendReplicated(records);
    } catch (IOException e) {
      throw status.failed("append", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("append", e);
    }
  }

  private LogAppender appender() {
    if (appender == null) {
      appender = new LogAppender(state, truncation());
    }
    return appender;
  }

  private void requireWritable() throws RefusedAppend {
    use.touch();
    status.requireWritable();
    if (state.flushes.isCutPending()) {
      throw new IllegalStateException(
          state.id + " is appended to before its truncation is durable");
    }
  }

  private void requireOpen() throws IOException {
    use.touch();
    status.requireOpen();
  }

  /** Whom to tell, once, when this log takes no more appends. */
  public void onFailure(FailureListener listener) {
    status.setListener(listener);
  }

  /** Hears of a log that failed. */
  public interface FailureListener {
    /** Called within the call of the log that failed: nothing may be done to the log here. */
    void onFailed(PartitionLog log);

    /** A read failed, each time; the log goes on. As {@link #onFailed}. */
    void onReadFailed(PartitionLog log);
  }

  /**
   * Fails the log after a bug has interrupted a change to it or to its replica, whose state may now
   * be inconsistent. It is then reopened from its files. Returns {@code cause} for the caller to
   * throw.
   */
  public RuntimeException failUnexpectedly(String operation, RuntimeException cause) {
    return status.failedUnexpectedly(operation, cause);
  }

  /**
   * Whether {@link #failure} is one of {@link #failUnexpectedly}, so that the disk is not at fault.
   */
  public boolean hasFailedUnexpectedly() {
    return status.hasFailedUnexpectedly();
  }

  /** True when it failed because its files are not as it left them. */
  public boolean isDamaged() {
    return status.isDamaged();
  }

  /** Where it is told what fails of what clients ask of this log. */
  public LogFaults faults() {
    LogFaults known = faults;
    if (known == null) {
      known = new LogFaults(state);
      faults = known;
    }
    return known;
  }

  /** Why the log refuses appends, or null when it does not. */
  public @Nullable String failure() {
    return status.failure();
  }

  // --- reading ---

  /**
   * Finds whole batches from the one that holds or follows {@code startOffset} on.
   *
   * @param maxBytes the bound for the result
   * @param atLeastOneBatch true when the first batch counts even if it is larger than the bound
   * @param endOffsetExclusive batches that reach it or lie above it are left out
   */
  public LogRead read(
      long startOffset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive)
      throws OffsetOutOfRange, IOException {
    requireOpen();
    try {
      return reader().read(startOffset, maxBytes, atLeastOneBatch, endOffsetExclusive);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /** Before a read whose reader cannot tell whether the first base offset is damaged. */
  public void checkBaseOffset(long startOffset) throws IOException {
    requireOpen();
    try {
      reader().checkBaseOffset(startOffset);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /** For a {@link Prefetch}, which may open the files that a read would. */
  LogState stateForRead() throws IOException {
    requireOpen();
    return state;
  }

  LogState state() {
    return state;
  }

  LogView view() {
    return new LogView(state);
  }

  /** Bytes of the batches between two batch bounds, without those that were deleted. */
  public long bytesBetween(long startOffset, long endOffsetExclusive) throws IOException {
    requireOpen();
    return reader().bytesBelow(endOffsetExclusive) - reader().bytesBelow(startOffset);
  }

  /** The aborted transactions that touch the range, by first offset. */
  public List<AbortedTxn> abortedTransactions(long startOffset, long endOffsetExclusive)
      throws IOException {
    requireOpen();
    status.requireConsistent(); // a missing index would pass for an empty one
    return reader().abortedTransactions(startOffset, endOffsetExclusive);
  }

  /** The first offset that a reader of committed records must not see; at most the watermark. */
  public long lastStableOffset(long highWatermark) {
    return state.lastStableOffset(highWatermark);
  }

  /** The first record at or after a time, below the end offset; null without one. */
  public @Nullable TimestampedOffset offsetForTimestamp(long timestampMs, long endOffsetExclusive)
      throws IOException {
    requireOpen();
    return reader().offsetForTimestamp(timestampMs, endOffsetExclusive);
  }

  /** The first of the newest records below the end offset (KIP-734); null without one. */
  public @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive) throws IOException {
    requireOpen();
    return reader().maxTimestamp(endOffsetExclusive);
  }

  public long logStartOffset() {
    return state.logStartOffset;
  }

  public long logEndOffset() {
    return state.logEndOffset;
  }

  public long sizeInBytes() {
    return state.segments.sizeInBytes();
  }

  public int segmentCount() {
    return state.segments.count();
  }

  // --- epochs ---

  /** The latest leader epoch, -1 without one. */
  public int latestEpoch() {
    return state.epochs.latest();
  }

  /** Where a leader epoch ends; see {@link EpochEnd}. */
  public EpochEnd endOffsetForEpoch(int epoch) {
    return state.epochs.endOffsetFor(epoch, state.logStartOffset, state.logEndOffset);
  }

  /**
   * The same for a replica that may have records of before this log's start: the end may lie below
   * it. Of an epoch so old that it is forgotten the end is told too high.
   */
  public EpochEnd trueEndOffsetForEpoch(int epoch) {
    return state.epochs.trueEndOffsetFor(epoch, state.logEndOffset);
  }

  /** The leader epoch of the record at {@code offset}, -1 when not known. */
  public int epochForOffset(long offset) {
    return state.epochs.epochForOffset(offset);
  }

  /** All known epochs, ascending. */
  public List<EpochStart> epochStarts() {
    return state.epochs.startsFrom(state.logStartOffset);
  }

  /**
   * Notes at an election that {@code epoch} begins at the log end offset (KAFKA-7415), also when no
   * record follows. Written with the flush of its first records.
   */
  public void assignEpochStart(int epoch) {
    state.epochs.assignAtEnd(epoch, state.logEndOffset);
  }

  // --- syncing ---

  /** Everything below it survives a power loss. */
  public long syncedEndOffset() {
    return state.flushes.syncedEndOffset();
  }

  /**
   * From where on an opening after an unclean stop must read; what the broker keeps in
   * recovery-point-offset-checkpoint. At most the synced end, and often one less.
   */
  public long recoveryPoint() {
    return state.flushes.recoveryPoint();
  }

  /** True when flush.messages or flush.ms ask for a sync, or a rolled segment is not synced. */
  public boolean needsFlush() {
    return state.flushes.isDue(state.settings, state.clock.monotonicMs());
  }

  /** True while a sync that began is not done; starting another one then seldom helps. */
  public boolean isFlushing() {
    return state.flushes.isUnderWay();
  }

  /**
   * Prepares a sync of all that was appended so far. It must be run and its end be told, unless it
   * is empty.
   */
  public FlushTask flush() throws IOException {
    try {
      LogFlush flush = state.flushes.prepare();
      if (flush.isEmpty()) {
        state.flushes.finish(flush, null);
      }
      return new FlushTask(state.flushes, status, flush);
    } catch (IOException e) {
      throw status.failed("flush", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("flush", e);
    } finally {
      use.noteFiles();
    }
  }

  /** Syncs here and now; blocks. */
  public void flushAndWait() throws IOException {
    flush().runAndComplete();
  }

  /**
   * As {@link #flushAndWait}, for what another process wrote, which may have died of a failed sync:
   * all that is not synced is written once more before. Blocks.
   */
  public void rewriteAndWait() throws IOException {
    UnsyncedRewrite.run(state);
    flushAndWait();
  }

  /** The operations that the scrubber runs on this log. */
  public Scrubbing scrubbing() {
    return new Scrubbing(state, status);
  }

  // --- growing smaller ---

  /** The operations that the log cleaner runs on this log. */
  public Compaction compaction() {
    return new Compaction(state, reader(), use, status);
  }

  /**
   * Deletes old segments by the topic's settings and the log start offset; returns how many. Their
   * files are only renamed: see {@link #takeFilesToDelete}.
   */
  public int deleteOldSegments(long highWatermark) throws IOException {
    if (!status.allows(retention) || state.flushes.isCutPending()) {
      return 0;
    }
    try {
      return retention.deleteOld(highWatermark, status.failure() != null);
    } catch (IOException e) {
      throw status.failed("retention", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("retention", e);
    } finally {
      use.noteFiles();
    }
  }

  // These two have no state of their own, and an idle partition should take little heap.
  private LogReader reader() {
    return new LogReader(state);
  }

  private Truncation truncation() {
    return new Truncation(state);
  }

  /** Names in the folder to be deleted, each told once. Deleting them may run anywhere. */
  public List<String> takeFilesToDelete() {
    List<String> names = List.copyOf(state.filesToDelete);
    state.filesToDelete = List.of();
    return names;
  }

  /**
   * Moves the log start offset up, as DeleteRecords asks; without effect if it is not below.
   *
   * @throws OffsetOutOfRange when {@code newStart} is above the high watermark
   */
  public void advanceLogStartOffset(long newStart, long highWatermark)
      throws OffsetOutOfRange, IOException {
    use.touch();
    try {
      retention.advanceStart(newStart, highWatermark);
    } catch (IOException e) {
      throw status.failed("moving the log start", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("moving the log start", e);
    }
  }

  /**
   * Cuts everything from {@code offset} on, and what the epochs know from there. Blocks until that
   * is durable. If the offset lies inside a batch, the whole batch goes. A recovery point that the
   * broker keeps elsewhere must be lowered before the next append.
   */
  public void truncateTo(long offset) throws IOException {
    boolean removesRecords = offset < state.logEndOffset;
    shorten(() -> truncation().truncateTo(offset, null));
    if (removesRecords) {
      flushAndWait();
    }
  }

  /** Makes the log an empty one that begins and ends at {@code offset}. Blocks until durable. */
  public void truncateFullyAndStartAt(long offset) throws IOException {
    beginTruncateFullyAndStartAt(offset).runAndComplete();
  }

  /**
   * As {@link #truncateTo}, without a sync. The log is shorter at once, but takes appends only
   * after the returned task has completed.
   */
  public FlushTask beginTruncateTo(long offset, @Nullable PreparedTruncation prepared)
      throws IOException {
    shorten(() -> truncation().truncateTo(offset, prepared));
    return flush();
  }

  /** As {@link #truncateFullyAndStartAt}, in the manner of {@link #beginTruncateTo}. */
  public FlushTask beginTruncateFullyAndStartAt(long offset) throws IOException {
    shorten(() -> truncation().truncateFullyAndStartAt(offset));
    return flush();
  }

  private void shorten(LogFlush.Cut cut) throws IOException {
    use.touch();
    try {
      cut.run();
    } catch (IOException e) {
      scrubbing().condemnIfDamaged(e);
      throw status.failedHalfway("truncation", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("truncation", e);
    }
  }

  /** Begins a new segment, unless the active one is empty. */
  public void roll() throws IOException {
    use.touch();
    if (state.segments.active().size() > 0) {
      try {
        state.roll(state.logEndOffset);
      } catch (IOException e) {
        throw status.failed("roll", e);
      } catch (RuntimeException e) {
        throw failUnexpectedly("roll", e);
      }
    }
  }

  // --- producers ---

  public ProducerState producers() {
    return state.producers;
  }

  /** Forgets idle producers (producer.id.expiration.ms); returns how many. */
  public int expireProducers() {
    int expired =
        state.producers.expire(state.clock.wallMs(), state.settings.producerIdExpirationMs());
    state.changed |= expired > 0;
    return expired;
  }

  /** Forgets producers as if they had expired; see {@link ProducerState#evictOldest}. */
  void evictProducers(int keep, long idleSinceMs) throws IOException {
    long offset = state.producers.evictOldest(keep, idleSinceMs);
    if (offset >= 0 && !status.isClosedOrFailed()) {
      use.touch();
      state.changed = true;
      EvictedProducers.write(state, offset);
    }
  }

  // --- idling and closing ---

  /** How it is used. */
  LogUse use() {
    return use;
  }

  /** Closes files that nothing used since the last call; they open again when needed. */
  public void releaseIdleFiles() throws IOException {
    try {
      use.releaseIdleFiles();
    } catch (IOException e) {
      throw status.failed("closing idle files", e);
    }
  }

  void forgetAppender() {
    appender = null;
  }

  /** True once after something changed that a checkpoint tells. */
  public boolean takeChanged() {
    boolean was = state.changed;
    state.changed = false;
    return was;
  }

  /**
   * Closes the log; without effect when closed.
   *
   * @param clean true to sync everything so that the next opening needs no scan; a log that failed
   *     cannot be closed so, and the broker must leave no clean marker then. Waits for a {@link
   *     FlushTask} that runs on another thread, and does the work of one that has yet to run
   */
  public void close(boolean clean) throws IOException {
    new LogClosing(state, status).close(clean);
  }

  /**
   * Writes what is kept in memory into files, as the first half of a clean close. Returns false
   * when nothing of this log waits for a sync. Blocks while a sync runs on another thread.
   *
   * @throws IOException also of a log that failed
   */
  public boolean writeOut() throws IOException {
    return new LogClosing(state, status).writeOut();
  }

  /** Closes a log after {@link #writeOut} and a sync of all that is in its folder. */
  public void closeSynced() throws IOException {
    new LogClosing(state, status).closeSynced();
  }

  /** Closes it cleanly. */
  @Override
  public void close() throws IOException {
    close(true);
  }
}
