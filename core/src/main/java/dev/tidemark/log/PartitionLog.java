package dev.tidemark.log;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.NewLogDirectory;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.protocol.batch.DecompressionBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The log of one partition: record batches in offset order, stored in Apache Kafka's layout. Owned
 * by one shard; only {@link #open} and the work of a {@link FlushTask} may run on other threads.
 * End offsets are exclusive.
 *
 * <p>After a failed write or sync the state of the disk is unknown, so the log rejects appends
 * until it is reopened ({@link LogOpenOptions#afterFailure}). It still serves reads.
 */
public final class PartitionLog implements AutoCloseable {
  /**
   * The background queue of rolls and segment renames. Not the queue of the flushes, in which an
   * append would wait behind other logs' syncs.
   */
  public static final String SEGMENTS = "segments";

  private final LogState state;
  private final LogActivity activity;
  private final LogStatus status;
  private @Nullable LogAppender appender;
  private @Nullable FailureLogLimiter failureLog;

  private PartitionLog(LogState state) {
    this.state = state;
    state.restoredEndOffset = state.logEndOffset;
    this.status = new LogStatus(this);
    this.activity = new LogActivity(this, state, status);
  }

  /**
   * Opens or creates the log in {@code dir}. Blocks: after an unclean shutdown, it reads all data
   * above the recovery point. May run on a background thread.
   *
   * @throws CorruptLogException if data that was synced is damaged
   * @throws IOException also if the directory belongs to another topic id
   */
  public static PartitionLog open(
      LogId id, Directory dir, LogConfig config, LogOpenOptions options, Clock clock)
      throws IOException {
    return new PartitionLog(LogRecovery.open(id, dir, config, options, clock));
  }

  /**
   * Opens a log from its summary, without I/O. If the files turn out to have changed, the first
   * operation that uses them fails.
   *
   * @param cleanShutdown true if the summary was taken after everything was synced
   * @throws CorruptLogException if the summary is inconsistent
   */
  public static PartitionLog resume(
      LogId id,
      Directory dir,
      LogConfig config,
      LogSummary summary,
      boolean cleanShutdown,
      Clock clock)
      throws CorruptLogException {
    return new PartitionLog(LogResumption.resume(id, dir, config, summary, cleanShutdown, clock));
  }

  /** Creates an empty log, which does no I/O until it is written to or {@code dir} is created. */
  public static PartitionLog empty(LogId id, NewLogDirectory dir, LogConfig config, Clock clock) {
    LogState state = new LogState(id, dir, config, clock);
    state.segments.add(new Segment(state.dir, 0, 0, clock.wallMs()));
    state.unsynced.markWritten(FileNames.METADATA);
    state.manifest.startEmpty();
    return new PartitionLog(state);
  }

  /**
   * Writes the missing segment markers of a resumed log whose files were checked, and loads the
   * sums of its transaction indexes, as {@link #open} does. Blocks.
   */
  public void markSegments(List<String> fileNames) {
    TxnIndexChecksum.loadSums(state.dir, state.segments, fileNames);
    SegmentMarkers.complete(state.dir, state.segments);
  }

  /** False for an {@link #empty} log until its directory is created. */
  public boolean hasDirectory() {
    return !(state.dir.dir instanceof NewLogDirectory newDir) || newDir.isCreated();
  }

  /** The input for {@link #resume}, or null if the log must be loaded from its files next time. */
  public @Nullable LogSummary summary() {
    return failure() == null ? LogSummary.of(state) : null;
  }

  public LogId id() {
    return state.id;
  }

  public Directory dir() {
    return state.dir;
  }

  public LogConfig config() {
    return state.config;
  }

  /** Moves rolls and segment renames off the shard, into these queues. */
  public void useBackground(Background background) {
    state.background = new BackgroundFiles(this, status, background);
    state.background.commitManifest();
  }

  public LogEditor manifest() {
    return state.manifest;
  }

  /** Brings a served log's manifest up to date in the background. */
  public void saveManifest() {
    try {
      state.recordStart();
    } catch (IOException e) {
      failureLog().warn("Reading the manifest", e);
    }
    if (state.background != null) {
      state.background.commitManifest();
    }
  }

  /** Whether a roll is in progress in the background. */
  public boolean isRolling() {
    return state.background != null && state.background.isRolling();
  }

  /** Runs {@code action} in a later event, once the roll in progress has succeeded or failed. */
  public void afterRoll(Runnable action) {
    requireNonNull(state.background).afterRoll(action);
  }

  /**
   * Call before a coordinator's work that may append, since that append does not roll. If the log
   * is rolling, or starts to because the last such append has found the segment full, this returns
   * true and runs {@code action} {@linkplain #afterRoll after the roll}.
   */
  public boolean awaitRoll(Runnable action) {
    if (state.background != null) {
      state.background.rollIfOverfilled();
    }
    if (isRolling()) {
      afterRoll(action);
    }
    return isRolling();
  }

  /** Completes any roll in progress, which may block. Call before another thread gets the log. */
  public void finishRoll() {
    if (state.background != null) {
      state.background.finishRoll();
    }
  }

  /**
   * Gives up any roll in progress without blocking, for a disk that may hang. The log must get no
   * further append, and must be closed before it is reopened.
   *
   * @param later runs the callbacks that wait for the roll, in a later event
   */
  public void abandonRoll(Consumer<Runnable> later) {
    if (state.background != null) {
      state.background.abandonRoll(later);
    }
  }

  /** Whether the files still have segments that retention or compaction has removed. */
  public boolean hasPendingRenames() {
    return state.dir.isPending();
  }

  public void updateConfig(LogConfig config) {
    state.config = config;
    appender = null; // the appender caches rules derived from the config
    activity.touch();
  }

  // --- appending ---

  /**
   * Appends records from a Produce request or a coordinator, without syncing. Offsets and the
   * leader epoch are set in place, so the buffer must be writable; its position and limit are
   * preserved. For a duplicate batch, returns the original offsets and writes nothing.
   *
   * @throws AppendRejectedException if the records are invalid; nothing was written
   * @throws IOException if the disk fails; the log then rejects further appends
   */
  public AppendResult append(ByteBuffer records, int leaderEpoch, AppendOrigin origin)
      throws AppendRejectedException, IOException {
    requireWritable(origin == AppendOrigin.TRANSACTION_MARKER);
    try {
      return appender().append(records, leaderEpoch, origin);
    } catch (IOException e) {
      throw status.failed("append", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("append", e);
    }
  }

  /** Wraps a client's batch, so that it can be validated and appended in separate steps. */
  public ClientBatch clientBatch(ByteBuffer records) {
    return appender().clientBatch(records);
  }

  /**
   * Validates {@code batch} if that is cheap and within {@code budget}.
   *
   * @return false if the caller must validate the batch in the background instead
   * @throws AppendRejectedException if the batch is invalid
   */
  public boolean validateIfSmall(ClientBatch batch, DecompressionBudget budget)
      throws AppendRejectedException {
    return appender().validateIfSmall(batch, budget);
  }

  /**
   * Appends a validated batch, as {@link #append(ByteBuffer, int, AppendOrigin)} does.
   *
   * @throws SegmentRollingException if the log {@linkplain #useBackground rolls in the background}
   */
  public AppendResult append(ClientBatch validated, int leaderEpoch)
      throws AppendRejectedException, IOException {
    requireWritable(true);
    try {
      return appender().append(validated, leaderEpoch, true);
    } catch (IOException e) {
      throw status.failed("append", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("append", e);
    }
  }

  /**
   * Appends batches with the offsets and epochs that the leader assigned. They must start at or
   * above the log end offset. An empty log also accepts a batch that straddles its log end offset,
   * because a log start offset need not be a batch boundary (KAFKA-6975). A partial batch at the
   * end is ignored; the result's offsets are -1 if there was no complete batch.
   */
  public AppendResult appendReplicated(ByteBuffer records)
      throws AppendRejectedException, IOException {
    return appendReplicated(records, false);
  }

  /**
   * With {@code mayWait}, throws {@link SegmentRollingException} instead of rolling on the shard.
   */
  public AppendResult appendReplicated(ByteBuffer records, boolean mayWait)
      throws AppendRejectedException, IOException {
    requireWritable(mayWait);
    try {
      return appender().appendReplicated(records, mayWait);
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

  private void requireWritable(boolean mayWait) throws AppendRejectedException {
    activity.touch();
    if (mayWait && isRolling()) {
      throw new SegmentRollingException(state.id);
    }
    finishRoll();
    status.requireWritable();
    if (state.flushes.isTruncationPending()) {
      throw new IllegalStateException(
          state.id + " cannot be appended to before its truncation is durable");
    }
  }

  private void requireOpen() throws IOException {
    activity.touch();
    status.requireOpen();
  }

  /** Sets the listener for this log's failures. */
  public void onFailure(FailureListener listener) {
    status.setListener(listener);
  }

  /** Receives a log's failures. */
  public interface FailureListener {
    /** Called once, from within the operation that failed the log. Must not modify the log. */
    void onFailed(PartitionLog log);

    /** Called for a read error that does not fail the log. Must not modify the log. */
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
   * Whether the {@link #failure} came from {@link #failUnexpectedly}, and so is not a disk fault.
   */
  public boolean hasFailedUnexpectedly() {
    return status.hasFailedUnexpectedly();
  }

  /** Whether the {@link #failure} interrupted a truncation, which reopening may then undo. */
  public boolean hasFailedInTruncation() {
    return status.hasFailedInTruncation()
        || (state.background != null && state.background.hasInterruptedTruncation());
  }

  /** Whether the log failed because its files are damaged or were changed externally. */
  public boolean isDamaged() {
    return status.isDamaged();
  }

  /** The rate-limited logger for failed operations on this log. */
  public FailureLogLimiter failureLog() {
    FailureLogLimiter limiter = failureLog;
    if (limiter == null) {
      limiter = new FailureLogLimiter(state);
      failureLog = limiter;
    }
    return limiter;
  }

  boolean isClosedOrFailed() {
    return status.isClosedOrFailed();
  }

  /** Why the log has failed and rejects appends, or null. */
  public @Nullable String failure() {
    return status.failure();
  }

  // --- reading ---

  /**
   * Reads complete batches, starting with the one that contains or follows {@code startOffset}.
   *
   * @param atLeastOneBatch whether to return the first batch even if it exceeds {@code maxBytes}
   * @param endOffsetExclusive batches that end at or above this offset are excluded
   */
  public LogRead read(
      long startOffset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive)
      throws LogOffsetOutOfRangeException, IOException {
    requireOpen();
    try {
      return reader().read(startOffset, maxBytes, atLeastOneBatch, endOffsetExclusive);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /**
   * Throws if the first batch of a read at {@code startOffset} has a damaged base offset. Call
   * before reading for a client that cannot detect such damage itself.
   */
  public void checkBaseOffset(long startOffset) throws IOException {
    requireOpen();
    try {
      reader().checkBaseOffset(startOffset);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /**
   * The log's state for a {@link Prefetch}. This counts as a use of the log, since a prefetch may
   * open the same files as a read.
   */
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

  /** The size of the batches between two batch boundaries, not counting deleted ones. */
  public long bytesBetween(long startOffset, long endOffsetExclusive) throws IOException {
    requireOpen();
    try {
      return reader().bytesBelow(endOffsetExclusive) - reader().bytesBelow(startOffset);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /**
   * The aborted transactions that overlap the range, sorted by first offset. Throws {@link
   * CorruptLogException} while an index that this needs is being rebuilt.
   */
  public List<AbortedTxn> abortedTransactions(long startOffset, long endOffsetExclusive)
      throws IOException {
    requireOpen();
    status.requireConsistent(); // a missing index would look like an empty one
    return reader().abortedTransactions(startOffset, endOffsetExclusive);
  }

  /** The first offset that a read_committed consumer must not see; at most the high watermark. */
  public long lastStableOffset(long highWatermark) {
    return state.lastStableOffset(highWatermark);
  }

  /** The first record below the end offset with at least this timestamp, or null. */
  public @Nullable TimestampedOffset offsetForTimestamp(long timestampMs, long endOffsetExclusive)
      throws IOException {
    requireOpen();
    return reader().offsetForTimestamp(timestampMs, endOffsetExclusive);
  }

  /** The first record with the largest timestamp below the end offset (KIP-734), or null. */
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

  /** The size without the active segment. */
  public long closedBytes() {
    return sizeInBytes() - state.segments.active().size();
  }

  public int segmentCount() {
    return state.segments.count();
  }

  // --- epochs ---

  /** The latest leader epoch, or -1. */
  public int latestEpoch() {
    return state.epochs.latest();
  }

  /** The end offset of a leader epoch; see {@link EpochEnd}. */
  public EpochEnd endOffsetForEpoch(int epoch) {
    return state.epochs.endOffsetFor(epoch, state.logStartOffset, state.logEndOffset);
  }

  /**
   * Like {@link #endOffsetForEpoch}, but the result may be below the log start offset, for a
   * follower that still has older records. It is too high for an epoch that has been dropped from
   * the cache.
   */
  public EpochEnd trueEndOffsetForEpoch(int epoch) {
    return state.epochs.trueEndOffsetFor(epoch, state.logEndOffset);
  }

  /** The leader epoch of the record at {@code offset}, or -1 if unknown. */
  public int epochForOffset(long offset) {
    return state.epochs.epochForOffset(offset);
  }

  /** The leader epochs from the log start offset on, ascending. */
  public List<EpochStart> epochStarts() {
    return state.epochs.startsFrom(state.logStartOffset);
  }

  /**
   * Records after an election that {@code epoch} starts at the log end offset, even if no record
   * follows (KAFKA-7415). The entry is written with the flush of the epoch's first records.
   */
  public void assignEpochStart(int epoch) {
    state.epochs.assignAtEnd(epoch, state.logEndOffset);
  }

  /** The log end offset when the log was last opened or truncated. */
  public long restoredEndOffset() {
    return state.restoredEndOffset;
  }

  /** Undoes {@link #assignEpochStart} if no record has followed. */
  public void removeEmptyEpoch() {
    state.epochs.truncateFromEnd(state.logEndOffset);
  }

  // --- syncing ---

  /** Everything below this offset survives a power loss, in a segment or in the journal. */
  public long durableEndOffset() {
    return state.flushes.durableEndOffset();
  }

  /** Everything below this offset is synced in the segments. At most the durable end offset. */
  public long syncedEndOffset() {
    return state.flushes.syncedEndOffset();
  }

  /**
   * The offset at which recovery starts after an unclean shutdown, as in
   * recovery-point-offset-checkpoint. At most the synced end offset, and often one less.
   */
  public long recoveryPoint() {
    return state.flushes.recoveryPoint();
  }

  /** Whether flush.messages or flush.ms requires a flush, or a rolled segment is not synced. */
  public boolean needsFlush() {
    return state.flushes.isDue(state.config, state.clock.monotonicMs());
  }

  /** Whether a flush is in progress, in which case starting another seldom helps. */
  public boolean isFlushing() {
    return state.flushes.isInProgress();
  }

  /**
   * Prepares a flush of everything appended so far. Unless the task is empty, the caller must run
   * and complete it.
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
      activity.trackOpenFiles();
    }
  }

  /**
   * Starts to make everything appended so far durable in the {@link Journal}, and notifies {@code
   * listener} in a later event. Returns false instead if the log must be flushed.
   */
  public boolean syncInJournal(Journal.Listener listener) {
    JournaledAppends journaled = state.flushes.journaled();
    return journaled != null && journaled.offer(listener);
  }

  /** Lets the log use the {@link Journal} even if its topic does not sync every record. */
  public void expectSyncs() {
    JournaledAppends journaled = state.flushes.journaled();
    if (journaled != null) {
      journaled.expectSyncs();
    }
  }

  /** Flushes on the calling thread. Blocks. */
  public void flushAndWait() throws IOException {
    flush().runAndComplete();
  }

  /**
   * Like {@link #flushAndWait}, but first rewrites the unsynced data, because the process that
   * wrote it may have died after a failed sync. Blocks.
   *
   * @param syncedByReplay the offset up to which a replay of the journal has synced the log, or 0
   */
  public void rewriteAndWait(long syncedByReplay) throws IOException {
    UnsyncedRewrite.run(state, syncedByReplay);
    flushAndWait();
  }

  /** The operations that the scrubber runs on this log. */
  public Scrubbing scrubbing() {
    return new Scrubbing(state, status);
  }

  // --- deleting and truncating ---

  /** What is to be compacted in this log. */
  public CompactionMarks compaction() {
    return new CompactionMarks(state, activity, status);
  }

  /**
   * Deletes the segments that are past retention or below the log start offset, and returns their
   * number. The files are only renamed: see {@link #takeFilesToDelete}. If the log {@linkplain
   * #isRolling is rolling} afterwards, more may be due after the roll.
   */
  public int deleteOldSegments(long highWatermark) throws IOException {
    return deleteSegments(highWatermark, true);
  }

  /** Like {@link #deleteOldSegments}, but never raises the log start offset. */
  public int deleteSegmentsBelowStart(long endOffset) throws IOException {
    return deleteSegments(endOffset, false);
  }

  /** Whether the oldest segment is past retention, and only its uncommitted records keep it. */
  public boolean retentionAwaitsCommit(long highWatermark) throws IOException {
    activity.touch();
    return status.allows(retention()) && retention().awaitsCommit(highWatermark);
  }

  /** Whether the log has failed only because its disk is full, so that records can be deleted. */
  public boolean isOutOfSpace() {
    return failure() != null && isScannable();
  }

  /** Whether the log's batches can be checked and compared, which a full disk does not prevent. */
  public boolean isScannable() {
    return status.allows(retention());
  }

  private int deleteSegments(long highWatermark, boolean byPolicy) throws IOException {
    if (!status.allows(retention()) || state.flushes.isTruncationPending() || isRolling()) {
      return 0;
    }
    try {
      return retention().deleteOld(highWatermark, byPolicy, status.failure() != null);
    } catch (IOException e) {
      throw status.failed("retention", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("retention", e);
    } finally {
      activity.trackOpenFiles();
    }
  }

  // These three are stateless and created on demand, so that an idle partition uses little heap.
  private Retention retention() {
    return new Retention(state);
  }

  private LogReader reader() {
    return new LogReader(state);
  }

  private Truncation truncation() {
    return new Truncation(state);
  }

  /** Returns and clears the names of the files that await deletion. Any thread may delete them. */
  public List<String> takeFilesToDelete() {
    List<String> names = List.copyOf(state.filesToDelete);
    state.filesToDelete = List.of();
    return names;
  }

  /**
   * Raises the log start offset, as DeleteRecords does. Ignores an offset that is not higher.
   *
   * @throws LogOffsetOutOfRangeException if {@code newStart} is above the high watermark
   */
  public void advanceLogStartOffset(long newStart, long highWatermark)
      throws LogOffsetOutOfRangeException, IOException {
    activity.touch();
    try {
      retention().advanceStart(newStart, highWatermark);
    } catch (IOException e) {
      throw status.failed("advancing the log start offset", e);
    } catch (RuntimeException e) {
      throw failUnexpectedly("advancing the log start offset", e);
    }
  }

  /**
   * Removes the records and leader epochs from {@code offset} on, including the whole batch that
   * contains that offset. Blocks until the truncation is durable. The caller must first lower the
   * checkpointed recovery point to the {@linkplain #lowestEndDuringTruncation new end}.
   */
  public void truncateTo(long offset) throws IOException {
    boolean removesRecords = offset < state.logEndOffset;
    if (removesRecords) {
      finishRoll();
    }
    runTruncation(offset, () -> truncation().truncateTo(offset, null));
    if (removesRecords) {
      flushAndWait();
    }
  }

  /**
   * The lowest offset at which the files may end during and after a truncation to {@code offset}.
   * It is lower than that inside a batch and after a compaction gap, and 0 if the log is emptied. A
   * failure counts as one of the truncation.
   */
  public long lowestEndDuringTruncation(long offset) throws IOException {
    long[] endOffset = {offset};
    runTruncation(offset, () -> endOffset[0] = truncation().lowestEndOffset(offset));
    return endOffset[0];
  }

  /** Empties the log and restarts it at {@code offset}. Blocks until that is durable. */
  public void truncateFullyAndStartAt(long offset) throws IOException {
    truncateFullyAndStartAtAsync(offset).runAndComplete();
  }

  /**
   * Like {@link #truncateTo}, but without waiting for the sync. The log is shorter immediately, but
   * accepts appends only after the returned task has completed.
   */
  public FlushTask truncateToAsync(long offset, @Nullable PreparedTruncation prepared)
      throws IOException {
    finishRoll();
    runTruncation(
        lowestEndDuringTruncation(offset), () -> truncation().truncateTo(offset, prepared));
    return flush();
  }

  /** Like {@link #truncateFullyAndStartAt}, but asynchronous as {@link #truncateToAsync} is. */
  public FlushTask truncateFullyAndStartAtAsync(long offset) throws IOException {
    finishRoll();
    runTruncation(0, () -> truncation().truncateFullyAndStartAt(offset));
    return flush();
  }

  /** While the step runs, the files end at or above {@code lowestEndOffset}. */
  private void runTruncation(long lowestEndOffset, LogFlush.TruncationStep step)
      throws IOException {
    activity.touch();
    if (state.hasUnfinishedRoll) { // the unlisted segment would follow a gap
      throw new IOException(state.id + " cannot be truncated until it is reopened: " + failure());
    }
    boolean isDone = false;
    try {
      step.run();
      isDone = true;
    } catch (IOException e) {
      scrubbing().condemnIfDamaged(e);
      status.onTruncationFailed();
      throw status.failedHalfway("truncation", e);
    } catch (RuntimeException e) {
      status.onTruncationFailed();
      throw failUnexpectedly("truncation", e);
    } finally {
      if (!isDone) { // after the failure listener, which needs the end that others rely on
        state.flushes.onTruncationFailed(lowestEndOffset);
      }
    }
  }

  /** Rolls a new segment, unless the active one is empty. */
  public void roll() throws IOException {
    activity.touch();
    finishRoll();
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

  /** Removes idle producers (producer.id.expiration.ms), and returns their number. */
  public int expireProducers() {
    int expired =
        state.producers.expire(state.clock.expiryMs(), state.config.producerIdExpirationMs());
    state.changed |= expired > 0;
    return expired;
  }

  /** Removes producers as if they had expired; see {@link ProducerState#evictOldest}. */
  void evictProducers(int keep, long idleSinceMs) throws IOException {
    long offset = state.producers.evictOldest(keep, idleSinceMs);
    if (offset >= 0 && !status.isClosedOrFailed()) {
      activity.touch();
      state.changed = true;
      state.manifest.current();
      state.edit(new LogEdit.Evict(offset, state.epochs.epochForOffset(offset)));
    }
  }

  // --- idling and closing ---

  LogActivity activity() {
    return activity;
  }

  /** Closes the files that were not used since the previous call. They are reopened on demand. */
  public void releaseIdleFiles() throws IOException {
    try {
      activity.releaseIdleFiles();
    } catch (IOException e) {
      throw status.failed("closing idle files", e);
    }
  }

  void releaseAppender() {
    appender = null;
  }

  /** Returns whether the log's checkpoint entry has changed since the previous call. */
  public boolean takeChanged() {
    boolean was = state.changed;
    state.changed = false;
    return was;
  }

  /**
   * Closes the log. Idempotent.
   *
   * @param clean true to sync everything, including any pending {@link FlushTask}, so that the log
   *     can be opened without recovery. This throws for a failed log, and the broker must then not
   *     write a clean shutdown marker
   */
  public void close(boolean clean) throws IOException {
    finishRoll();
    try {
      if (state.background != null) {
        state.background.discardAbandonedRoll();
      }
    } finally {
      new LogClosing(state, status).close(clean);
    }
  }

  /**
   * The first half of a clean close: writes in-memory state to files. Returns false if nothing
   * needs a sync. Blocks while a flush runs on another thread.
   *
   * @throws IOException also if the log has failed
   */
  public boolean writeOut() throws IOException {
    return new LogClosing(state, status).writeOut();
  }

  /** Closes the log after {@link #writeOut} and a sync of everything in its directory. */
  public void closeSynced() throws IOException {
    new LogClosing(state, status).closeSynced();
  }

  /** Closes the log cleanly. */
  @Override
  public void close() throws IOException {
    close(true);
  }
}
