package dev.tidemark.log;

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
import dev.tidemark.log.common.LogRead.Batches;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.NewLogDirectory;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.DecompressionBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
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

  private PartitionLog(LogState state) {
    this.state = state;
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
    state.loadSegment(new Segment(state.dir, 0, 0, clock.wallMs()));
    state.unsynced.markWritten(FileNames.METADATA);
    state.manifest.startEmpty();
    state.transitionToRecovered();
    return new PartitionLog(state);
  }

  public LogId id() {
    return state.id;
  }

  public Directory dir() {
    return state.dir;
  }

  public LogConfig config() {
    return state.config();
  }

  public LogEditor manifest() {
    return state.manifest;
  }

  public ArrivalTimes arrivals() {
    return state.arrivals;
  }

  public void updateConfig(LogConfig config) {
    state.updateConfig(config);
    appender = null; // the appender caches rules derived from the config
    activity.touch();
  }

  public LogStatus status() {
    return status;
  }

  // --- the other operations, by job: stateless and created on demand, so that an idle log uses
  // little heap ---

  public LogRolls rolls() {
    return new LogRolls(this);
  }

  public LogEpochs epochs() {
    return new LogEpochs(this);
  }

  public LogSyncs syncs() {
    return new LogSyncs(this);
  }

  public LogRetention retention() {
    return new LogRetention(this);
  }

  public LogTruncation truncation() {
    return new LogTruncation(this);
  }

  /** Searches by offset or timestamp. Throws if the log is closed, so do not keep the result. */
  public LogReader lookups() throws IOException {
    requireOpen();
    return new LogReader(state, status);
  }

  public LogFiles files() {
    return new LogFiles(this);
  }

  /** The operations that the scrubber runs on this log. */
  public Scrubbing scrubbing() {
    return new Scrubbing(state, status);
  }

  /** What is to be compacted in this log. */
  public CompactionMarks compaction() {
    return new CompactionMarks(state, activity, status);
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
    return status.change("append", () -> appender().append(records, leaderEpoch, origin));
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
   * @throws SegmentRollingException if the log {@linkplain LogFiles#useBackground rolls in the
   *     background}
   */
  public AppendResult append(ClientBatch validated, int leaderEpoch)
      throws AppendRejectedException, IOException {
    requireWritable(true);
    return status.change("append", () -> appender().append(validated, leaderEpoch, true));
  }

  /**
   * Appends batches with the offsets and epochs that the leader assigned. They must start at or
   * above the log end offset. An empty log also accepts a batch that straddles its log end offset,
   * because a log start offset need not be a batch boundary (KAFKA-6975). A partial batch at the
   * end is ignored; the result's offsets are -1 if there was no complete batch.
   */
  public AppendResult appendReplicated(ByteBuffer records)
      throws AppendRejectedException, IOException {
    return appendReplicated(records, ArrivalSource.NOW, false);
  }

  /**
   * With {@code mayWait}, throws {@link SegmentRollingException} instead of rolling on the shard.
   */
  public AppendResult appendReplicated(ByteBuffer records, ArrivalSource source, boolean mayWait)
      throws AppendRejectedException, IOException {
    requireWritable(mayWait);
    return status.change("append", () -> appender().appendReplicated(records, source, mayWait));
  }

  private LogAppender appender() {
    if (appender == null) {
      appender = new LogAppender(state);
    }
    return appender;
  }

  private void requireWritable(boolean mayWait) throws AppendRejectedException {
    activity.touch();
    if (mayWait && rolls().isRolling()) {
      throw new SegmentRollingException(state.id);
    }
    rolls().finishRoll();
    status.requireWritable();
    if (state.flushes.isTruncationPending()) {
      throw new IllegalStateException(
          state.id + " cannot be appended to before its truncation is durable");
    }
  }

  void requireOpen() throws IOException {
    activity.touch();
    status.requireOpen();
  }

  /** Receives a log's failures. */
  public interface FailureListener {
    /** Called once, from within the operation that failed the log. Must not modify the log. */
    void onFailed(PartitionLog log);

    /** Called for a read error that does not fail the log. Must not modify the log. */
    void onReadFailed(PartitionLog log);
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
    return read(startOffset, maxBytes, atLeastOneBatch, endOffsetExclusive, Batches.AS_STORED);
  }

  /** The same for the batches that are wanted. */
  public LogRead read(
      long startOffset,
      int maxBytes,
      boolean atLeastOneBatch,
      long endOffsetExclusive,
      Batches wanted)
      throws LogOffsetOutOfRangeException, IOException {
    requireOpen();
    try {
      return reader().read(startOffset, maxBytes, atLeastOneBatch, endOffsetExclusive, wanted);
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

  public long logStartOffset() {
    return state.logStartOffset();
  }

  public long logEndOffset() {
    return state.logEndOffset();
  }

  public long sizeInBytes() {
    return state.segments.sizeInBytes();
  }

  /** The log end offset when the log was last opened or truncated. */
  public long restoredEndOffset() {
    return state.restoredEndOffset();
  }

  private LogReader reader() {
    return new LogReader(state);
  }

  // --- producers ---

  public ProducerState producers() {
    return state.producers;
  }

  /** Removes idle producers (producer.id.expiration.ms), and returns their number. */
  public int expireProducers() {
    int expired =
        state.producers.expire(state.clock.expiryMs(), state.config().producerIdExpirationMs());
    if (expired > 0) {
      state.markChanged();
    }
    return expired;
  }

  /** Gives an empty log the producers of earlier records. The next flush makes them durable. */
  public void restoreProducers(List<ProducerWindow> windows) throws IOException {
    activity.touch();
    boolean _ =
        status.change(
            "storing the producers",
            () -> {
              state.restoreProducers(windows);
              return true;
            });
  }

  /** Removes producers as if they had expired; see {@link ProducerState#evictOldest}. */
  void evictProducers(int keep, long idleSinceMs) throws IOException {
    long offset = state.producers.evictOldest(keep, idleSinceMs);
    if (offset >= 0 && !status.isClosedOrFailed()) {
      activity.touch();
      state.markChanged();
      state.manifest.current();
      state.edit(new LogEdit.Evict(offset, state.epochs().epochForOffset(offset)));
    }
  }

  // --- idling and closing ---

  LogActivity activity() {
    return activity;
  }

  void releaseAppender() {
    appender = null;
  }

  /**
   * Closes the log. Idempotent.
   *
   * @param clean true to sync everything, including any pending {@link FlushTask}, so that the log
   *     can be opened without recovery. This throws for a failed log, and the broker must then not
   *     write a clean shutdown marker
   */
  public void close(boolean clean) throws IOException {
    rolls().finishRoll();
    try {
      if (state.background() != null) {
        state.background().discardAbandonedRoll();
      }
    } finally {
      new LogClosing(state, status).close(clean);
    }
  }

  /** Closes the log cleanly. */
  @Override
  public void close() throws IOException {
    close(true);
  }
}
