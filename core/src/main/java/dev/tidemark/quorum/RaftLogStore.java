package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.raft.Isolation;
import org.apache.kafka.raft.LogAppendInfo;
import org.apache.kafka.raft.LogFetchInfo;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.ValidOffsetAndEpoch;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.RawSnapshotReader;
import org.apache.kafka.snapshot.RawSnapshotWriter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage of kafka-raft: a Tidemark log and its snapshots, in KRaft's file format. Followers
 * and observers sync records before they acknowledge them. On a disk failure every method throws
 * {@link UncheckedIOException}, and the log must be reopened. Owned by the control shard, which
 * blocks on syncs.
 */
final class RaftLogStore implements RaftLog {
  private static final Logger LOG = LoggerFactory.getLogger(RaftLogStore.class);

  /** Large enough for the largest batch; longer ranges take several reads. */
  private static final int MAX_READ_BYTES = MetadataBatches.MAX_BYTES;

  private final Directory dir;
  private final PartitionLog log;
  private final MetadataSnapshots files;
  private final NavigableSet<SnapshotId> snapshots;
  private final UnsyncedMarker unsyncedMarker;
  private final CommittedOffsetFile committed;
  private final BatchHeader header = new BatchHeader();
  final SyncTimer syncTimer;
  private long highWatermark;
  private @Nullable UncheckedIOException readFailure;

  private RaftLogStore(Directory dir, RecoveredLog recovered, Clock clock) throws IOException {
    this.syncTimer = new SyncTimer(clock);
    this.dir = dir;
    this.log = recovered.log();
    this.committed = recovered.committed();
    this.files = new MetadataSnapshots(dir);
    this.snapshots = recovered.snapshots();
    this.unsyncedMarker = new UnsyncedMarker(dir);
    this.highWatermark = log.logStartOffset();
  }

  /** Opens or creates the log, as {@link RecoveredLog#open} does. */
  static RaftLogStore open(
      Directory dir, RecoveredLog.Known known, DamageAdvice advice, Clock clock)
      throws IOException {
    RecoveredLog recovered = RecoveredLog.open(dir, known, advice, clock);
    PartitionLog log = recovered.log();
    return Failures.getOrUndo(
        () -> {
          log.syncs().flushAndWait(); // a killed process may have left records in the page cache
          dir.sync(); // its last vote may be unsynced too
          RaftLogStore opened = new RaftLogStore(dir, recovered, clock);
          opened.unsyncedMarker.delete();
          CleanShutdownMarker.delete(dir);
          if (opened.truncateToLatestSnapshot()) {
            LOG.info("{} continues from {}", dir.path(), opened.snapshots.last().fileName());
          }
          return opened;
        },
        () -> log.close(false));
  }

  RecoveredLog.Known reopenState() {
    return new RecoveredLog.Known(log.syncs().recoveryPoint(), committed.offset());
  }

  /** A lower bound of the high watermark. Above the end offset if the log has lost records. */
  long committedOffset() {
    return committed.offset();
  }

  /** Why a read has failed, or null. Raft swallows the exception while it serves a Fetch. */
  @Nullable UncheckedIOException readFailure() {
    return readFailure;
  }

  @Override
  public TopicPartition topicPartition() {
    return new TopicPartition(SingleVoterLog.LOG_ID.topic(), SingleVoterLog.LOG_ID.partition());
  }

  @Override
  public Uuid topicId() {
    return SingleVoterLog.LOG_ID.topicId();
  }

  // --- appending ---

  @Override
  public LogAppendInfo appendAsLeader(Records records, int epoch) {
    ByteBuffer batches = bytes(records);
    header.wrap(batches, batches.position());
    if (header.baseOffset() != log.logEndOffset()) {
      throw new IllegalStateException(
          "Raft appends at offset %d to a log that ends at %d"
              .formatted(header.baseOffset(), log.logEndOffset()));
    }
    ControlBatches.sortVoters(batches);
    try {
      flushIfNeeded(); // so that a power loss never tears more than one batch
      AppendResult result = log.append(batches, epoch, AppendOrigin.METADATA);
      return new LogAppendInfo(result.baseOffset(), result.lastOffset());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (AppendRejectedException e) {
      throw rejected(e);
    }
  }

  private static ByteBuffer bytes(Records records) {
    ByteBuffer bytes = ((MemoryRecords) records).buffer();
    if (!bytes.hasRemaining()) {
      throw new IllegalArgumentException("There are no records to append");
    }
    return bytes;
  }

  private UncheckedIOException rejected(AppendRejectedException cause) {
    return new UncheckedIOException(
        new IOException(
            dir.path() + " rejected records of the quorum: " + cause.getMessage(), cause));
  }

  /** Throws {@link CorruptRecordException} for records that must be fetched again. */
  @Override
  public LogAppendInfo appendAsFollower(Records records, int epoch) {
    ByteBuffer batches = bytes(records);
    int count = limitToEpoch(batches, epoch);
    try {
      if (count == 1) {
        unsyncedMarker.delete();
      } else if (count > 1) {
        unsyncedMarker.write(log.logEndOffset());
      }
      AppendResult result = log.appendReplicated(batches);
      syncTimer.measure(1, log.syncs()::flushAndWait);
      if (result.baseOffset() < 0) {
        throw new CorruptRecordException("The leader sent no complete batch of epoch " + epoch);
      }
      if (result.baseOffset() == log.logStartOffset()) {
        RefetchMarker.delete(dir);
      }
      return new LogAppendInfo(result.baseOffset(), result.lastOffset());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (AppendRejectedException e) {
      if (e.error() == Errors.KAFKA_STORAGE_ERROR || e.error() == Errors.NOT_LEADER_OR_FOLLOWER) {
        throw rejected(e);
      }
      throw new CorruptRecordException(e.getMessage());
    }
  }

  /**
   * Limits the buffer to the batches before the first one with an epoch above the leader's. Returns
   * the number of complete batches that remain.
   */
  private int limitToEpoch(ByteBuffer batches, int epoch) {
    int at = batches.position();
    int count = 0;
    int previousEpoch = lastFetchedEpoch();
    long next = log.logEndOffset();
    while (batches.limit() - at >= BatchHeader.SIZE) {
      header.wrap(batches, at);
      if (header.baseOffset() != next) {
        throw new CorruptRecordException(
            "The leader sent a batch at offset %d instead of %d"
                .formatted(header.baseOffset(), next));
      }
      if (header.leaderEpoch() < previousEpoch) {
        throw new CorruptRecordException("The leader sent a damaged epoch at offset " + next);
      }
      previousEpoch = header.leaderEpoch();
      if (header.leaderEpoch() > epoch) {
        batches.limit(at);
        break;
      }
      long size = header.sizeInBytes();
      if (size < BatchHeader.SIZE || size > batches.limit() - at) {
        break;
      }
      next = header.lastOffset() + 1;
      at += (int) size;
      count++;
    }
    return count;
  }

  @Override
  public void initializeLeaderEpoch(int epoch) {
    if (log.logEndOffset() < committed.offset()) {
      throw new ShortenedLogGuard.ElectedException();
    }
    log.epochs().assignEpochStart(epoch);
  }

  @Override
  public void flush(boolean unused) {
    try {
      flushIfNeeded();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void flushIfNeeded() throws IOException {
    if (log.syncs().syncedEndOffset() < log.logEndOffset()) {
      syncTimer.measure(1, log.syncs()::flushAndWait);
      storeCommitted();
    }
  }

  /** The only voter of a quorum raises its high watermark before it syncs. */
  private void storeCommitted() {
    committed.advanceTo(Math.min(highWatermark, log.syncs().syncedEndOffset()));
  }

  // --- reading ---

  @Override
  public LogFetchInfo read(long startOffset, Isolation isolation, int maxBytes) {
    long end = isolation == Isolation.COMMITTED ? highWatermark : log.logEndOffset();
    try {
      log.lookups().checkBaseOffset(startOffset);
      LogRead read = log.read(startOffset, Math.min(maxBytes, MAX_READ_BYTES), true, end);
      MemoryRecords records =
          read.slice() == null
              ? MemoryRecords.EMPTY
              : MemoryRecords.readableRecords(VerifiedReads.batches(log, read));
      return new LogFetchInfo(records, new LogOffsetMetadata(startOffset));
    } catch (LogOffsetOutOfRangeException e) {
      throw new OffsetOutOfRangeException(e.getMessage());
    } catch (CorruptLogException e) { // its remedy is that of a partition
      throw onReadFailure(new IOException(dir.path() + " is damaged near offset " + startOffset));
    } catch (IOException e) {
      throw onReadFailure(e);
    }
  }

  private UncheckedIOException onReadFailure(IOException cause) {
    readFailure = new UncheckedIOException(cause);
    return readFailure;
  }

  @Override
  public LogOffsetMetadata endOffset() {
    return new LogOffsetMetadata(log.logEndOffset());
  }

  @Override
  public long startOffset() {
    return log.logStartOffset();
  }

  @Override
  public int lastFetchedEpoch() {
    int latest = log.epochs().latestEpoch();
    return latest >= 0 ? latest : latestSnapshotId().map(OffsetAndEpoch::epoch).orElse(0);
  }

  @Override
  public OffsetAndEpoch endOffsetForEpoch(int epoch) {
    EpochEnd end = log.epochs().endOffsetForEpoch(epoch);
    if (end.isUndefined()) {
      return new OffsetAndEpoch(log.logEndOffset(), lastFetchedEpoch());
    }
    // The log has no epochs from before the earliest snapshot, but that snapshot's id names the
    // last of them.
    if (end.epoch() == epoch
        && !snapshots.isEmpty()
        && snapshots.first().endOffset() == end.endOffsetExclusive()) {
      return snapshots.first().asOffsetAndEpoch();
    }
    return new OffsetAndEpoch(end.endOffsetExclusive(), end.epoch());
  }

  @Override
  public LogOffsetMetadata highWatermark() {
    return new LogOffsetMetadata(highWatermark);
  }

  @Override
  public void updateHighWatermark(LogOffsetMetadata newHighWatermark) {
    if (newHighWatermark.offset() > log.logEndOffset()) {
      throw new IllegalArgumentException(
          "The high watermark %d is above the end offset of %s, %d"
              .formatted(newHighWatermark.offset(), dir.path(), log.logEndOffset()));
    }
    highWatermark = Math.max(newHighWatermark.offset(), log.logStartOffset());
    storeCommitted();
  }

  // --- truncation ---

  private void requireKeepsCommitted(long newEndOffset) {
    long committedOffset =
        Math.min(log.logEndOffset(), Math.max(highWatermark, committed.offset()));
    if (newEndOffset < committedOffset) {
      throw new QuorumConflictException(
          "the quorum leader lacks committed metadata: it would truncate %s to offset %d, but all records below %d are committed. Nothing was truncated. Stop the controllers that were reformatted or restored from a backup"
              .formatted(dir.path(), newEndOffset, committedOffset));
    }
  }

  @Override
  public void truncateTo(long offset) {
    requireKeepsCommitted(offset);
    Probe.QUORUM_TRUNCATES.reached();
    try {
      log.truncation().truncateTo(offset);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Truncates the log fully and starts it at the latest snapshot, if that is ahead of the log. */
  @Override
  public boolean truncateToLatestSnapshot() {
    if (snapshots.isEmpty()) {
      return false;
    }
    SnapshotId latest = snapshots.last();
    int epoch = Math.max(log.epochs().latestEpoch(), 0);
    boolean isAhead =
        latest.epoch() > epoch
            || (latest.epoch() == epoch && latest.endOffset() > log.logEndOffset());
    if (!isAhead) {
      return false;
    }
    try {
      log.truncation().truncateFullyAndStartAt(latest.endOffset());
      highWatermark = latest.endOffset();
      deleteSnapshotsBelow(latest);
      deleteFiles();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return true;
  }

  private void deleteSnapshotsBelow(SnapshotId kept) throws IOException {
    for (SnapshotId old : List.copyOf(snapshots.headSet(kept))) {
      snapshots.remove(old);
      files.delete(old);
    }
  }

  @Override
  public boolean deleteBeforeSnapshot(OffsetAndEpoch id) {
    SnapshotId kept = SnapshotId.of(id);
    if (!snapshots.contains(kept)
        || kept.endOffset() <= log.logStartOffset()
        || kept.endOffset() > highWatermark) {
      return false;
    }
    try {
      log.rolls().roll(); // only whole segments are deleted
      log.syncs().flushAndWait();
      deleteSnapshotsBelow(kept);
      log.retention().advanceLogStartOffset(kept.endOffset(), highWatermark);
      int _ = log.retention().deleteOldSegments(highWatermark);
      deleteFiles();
    } catch (LogOffsetOutOfRangeException e) {
      throw new IllegalStateException(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return true;
  }

  private void deleteFiles() throws IOException {
    for (String name : log.files().takeFilesToDelete()) {
      dir.delete(name);
    }
    dir.sync();
  }

  /** Keeps two snapshots and the log from the older one on, in case the latest is damaged. */
  @Override
  public boolean maybeClean() {
    if (snapshots.size() <= 1) {
      return false;
    }
    SnapshotId oldestKept = snapshots.last();
    for (int i = 1; i < MetadataSnapshots.KEPT; i++) {
      SnapshotId lower = snapshots.lower(oldestKept);
      oldestKept = lower == null ? oldestKept : lower;
    }
    return deleteBeforeSnapshot(oldestKept.asOffsetAndEpoch());
  }

  // --- snapshots ---

  @Override
  public Optional<RawSnapshotWriter> createNewSnapshot(OffsetAndEpoch id) {
    if (id.offset() < log.logStartOffset()) {
      return Optional.empty();
    }
    if (id.offset() > highWatermark) {
      throw new IllegalArgumentException(
          "A snapshot at %s would include uncommitted records; the high watermark is %d"
              .formatted(id, highWatermark));
    }
    ValidOffsetAndEpoch valid = validateOffsetAndEpoch(id.offset(), id.epoch());
    if (valid.kind() != ValidOffsetAndEpoch.Kind.VALID) {
      throw new IllegalArgumentException(
          "A snapshot at %s contradicts the log: %s".formatted(id, valid));
    }
    return newSnapshot(id);
  }

  @Override
  public Optional<RawSnapshotWriter> createNewSnapshotUnchecked(OffsetAndEpoch id) {
    requireKeepsCommitted(id.offset()); // a leader's snapshot replaces the whole log
    return newSnapshot(id);
  }

  private Optional<RawSnapshotWriter> newSnapshot(OffsetAndEpoch id) {
    SnapshotId snapshotId = SnapshotId.of(id);
    if (snapshots.contains(snapshotId) && readFailure == null) { // or it may be the damaged file
      return Optional.empty();
    }
    try {
      return Optional.of(new RawSnapshotFile(dir, snapshotId, snapshots::add));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Optional<RawSnapshotReader> readSnapshot(OffsetAndEpoch id) {
    SnapshotId snapshotId = SnapshotId.of(id);
    if (!snapshots.contains(snapshotId)) {
      return Optional.empty();
    }
    try {
      return Optional.of(new StoredSnapshot(dir, snapshotId, this::onReadFailure));
    } catch (IOException e) {
      throw onReadFailure(e);
    }
  }

  @Override
  public Optional<RawSnapshotReader> latestSnapshot() {
    return latestSnapshotId().flatMap(this::readSnapshot);
  }

  @Override
  public Optional<OffsetAndEpoch> latestSnapshotId() {
    return snapshots.isEmpty()
        ? Optional.empty()
        : Optional.of(snapshots.last().asOffsetAndEpoch());
  }

  @Override
  public Optional<OffsetAndEpoch> earliestSnapshotId() {
    return snapshots.isEmpty()
        ? Optional.empty()
        : Optional.of(snapshots.first().asOffsetAndEpoch());
  }

  @Override
  public void onSnapshotFrozen(OffsetAndEpoch id) {
    snapshots.add(SnapshotId.of(id));
  }

  // --- closing ---

  /** A clean close syncs the log and writes the clean shutdown marker. */
  void close(boolean clean) throws IOException {
    CleanShutdownMarker.close(log, clean && log.failure() == null);
  }

  @Override
  public void close() {
    try {
      close(true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
