package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata log of a cluster with one voter: a record is committed once it is synced. The files
 * are those of a KRaft voter, so that a quorum can take them over and Kafka's tools can read them.
 * Each start takes a new epoch, stores it in {@code quorum-state} and appends a leader change
 * record.
 *
 * <p>After a failed write, the next append reopens the log, truncates the uncommitted records and
 * starts a new epoch.
 */
public final class SingleVoterLog implements MetadataLog {
  private static final Logger LOG = LoggerFactory.getLogger(SingleVoterLog.class);

  /** The log's partition. */
  public static final LogId LOG_ID = new LogId("__cluster_metadata", 0, Uuid.METADATA_TOPIC_ID);

  private static final int READ_BYTES = 1 << 20;

  /** Opening reads the whole log, so a failing disk is retried at most this often. */
  private static final long REOPEN_BACKOFF_MS = 1000;

  /**
   * The minimum interval between snapshot attempts, so that a failing disk is not retried on each
   * commit.
   */
  private static final long SNAPSHOT_BACKOFF_MS = 10_000;

  private static final long NEVER = -1;

  private final Directory dir;
  private final int nodeId;
  private final Uuid directoryId;
  private final Clock clock;
  private final SnapshotConfig snapshotConfig;
  private final MetadataSnapshots snapshots;
  private final SingleVoterMetrics metrics = new SingleVoterMetrics();
  private @Nullable PartitionLog log;
  private @Nullable CommittedOffsetFile committedFile;
  private @Nullable Listener listener;
  private @Nullable Throwable failure;
  private long failedAtMs;
  private long committedEndOffset;
  private int epoch;
  private int snapshotEpoch;
  private @Nullable List<Integer> voters;
  private long bytesSinceSnapshot;
  private long sinceMs = NEVER;
  private long lastAppendMs;
  private long nextSnapshotTryMs = Long.MIN_VALUE;

  /** {@code logDir} is the log directory that holds the metadata log. */
  public SingleVoterLog(Directory logDir, int nodeId, Uuid directoryId, Clock clock) {
    this(logDir, nodeId, directoryId, clock, SnapshotConfig.DEFAULTS);
  }

  public SingleVoterLog(
      Directory logDir, int nodeId, Uuid directoryId, Clock clock, SnapshotConfig snapshotConfig) {
    this.dir = logDir.directory(LOG_ID.dirName());
    this.nodeId = nodeId;
    this.directoryId = directoryId;
    this.clock = clock;
    this.snapshotConfig = snapshotConfig;
    this.snapshots = new MetadataSnapshots(dir);
  }

  @Override
  public void start(Listener commitListener) throws IOException {
    if (log != null) {
      throw new IllegalStateException("The metadata log is already started");
    }
    RecoveredLog recovered = open();
    PartitionLog opened = recovered.log();
    listener = commitListener;
    replay(opened, deliverSnapshot(recovered.snapshots(), commitListener), commitListener);
    requireSingleVoter();
    CleanShutdownMarker.delete(dir);
    becomeLeader(opened);
    commitListener.onLeaderChange(new Leadership(nodeId, epoch, true));
  }

  private RecoveredLog open() throws IOException {
    RecoveredLog recovered =
        RecoveredLog.open(
            dir,
            new RecoveredLog.Known(Long.MAX_VALUE, committedEndOffset),
            new DamageAdvice(nodeId, DamageAdvice.Role.STANDALONE, dir.path()),
            clock);
    log = recovered.log();
    committedFile = recovered.committed();
    return recovered;
  }

  private void replay(PartitionLog from, long startOffset, Listener to) throws IOException {
    long offset = startOffset;
    Listener tracking =
        batch -> {
          recordAppend(batch.appendTimeMs());
          to.onCommit(batch);
        };
    while (offset < from.logEndOffset()) {
      ByteBuffer bytes;
      try {
        var read = from.read(offset, READ_BYTES, true, from.logEndOffset());
        if (read.slice() == null) {
          throw new IOException(
              "%s: nothing can be read at offset %d, but the log ends at %d"
                  .formatted(from.dir().path(), offset, from.logEndOffset()));
        }
        bytes = MetadataBatches.copy(read.slice());
        offset = read.nextOffset();
      } catch (LogOffsetOutOfRangeException e) {
        throw new IOException(e);
      }
      bytesSinceSnapshot += bytes.remaining();
      updateVoters(MetadataBatches.decode(from.dir().path(), bytes, tracking));
    }
  }

  private void updateVoters(@Nullable List<Integer> named) {
    voters = named == null ? voters : named;
  }

  /**
   * Rejects a log that belongs to another voter set. Leading a quorum's log alone would lose what
   * the other voters have committed without this node.
   */
  private void requireSingleVoter() throws IOException {
    List<Integer> named = voters;
    if (named != null && !named.equals(List.of(nodeId))) {
      throw new IOException(
          "%s belongs to a quorum of nodes %s, but node %d has no controller listener: restore controller.listener.names and its listener"
              .formatted(dir.path(), named, nodeId));
    }
  }

  /** Returns the offset at which the replay of the log starts. */
  private long deliverSnapshot(NavigableSet<SnapshotId> ids, Listener to) throws IOException {
    if (ids.isEmpty()) {
      return 0;
    }
    SnapshotId id = ids.last();
    MetadataBatches.Snapshot snapshot = snapshots.load(id);
    snapshotEpoch = id.epoch();
    updateVoters(snapshot.voters());
    sinceMs = clock.wallMs();
    List<ApiMessageAndVersion> records = snapshot.records();
    if (!records.isEmpty()) {
      to.onSnapshot(new MetadataBatch(0, id.endOffset() - 1, id.epoch(), sinceMs, records));
    }
    return id.endOffset();
  }

  private void recordAppend(long appendTimeMs) {
    lastAppendMs = appendTimeMs;
    sinceMs = sinceMs == NEVER ? appendTimeMs : sinceMs;
  }

  private void becomeLeader(PartitionLog to) throws IOException {
    epoch =
        Math.max(QuorumStateFile.readEpoch(dir), Math.max(to.epochs().latestEpoch(), snapshotEpoch))
            + 1;
    QuorumStateFile.write(dir, new QuorumStateFile.Content(nodeId, epoch, nodeId, directoryId));
    long nowMs = clock.wallMs();
    try {
      // Adds the VotersRecord to the same batch if the log has none, as after an interrupted first
      // start.
      ByteBuffer change =
          MetadataBatches.leaderChange(
              nodeId, voters == null ? directoryId : null, to.logEndOffset(), epoch, nowMs);
      bytesSinceSnapshot += change.remaining();
      to.append(change, epoch, AppendOrigin.METADATA);
      to.syncs().flushAndWait();
      voters = List.of(nodeId);
      recordAppend(nowMs);
    } catch (AppendRejectedException e) {
      throw new IOException(to.dir().path() + " rejected a control record: " + e.getMessage(), e);
    }
    commit(to);
  }

  private void commit(PartitionLog synced) {
    committedEndOffset = synced.logEndOffset();
    Objects.requireNonNull(committedFile).advanceTo(committedEndOffset);
  }

  /** The log to append to, reopened if it has failed. */
  private PartitionLog writable(PartitionLog current) throws IOException {
    checkForFailure(current);
    Throwable before = failure;
    if (before == null) {
      return current;
    }
    if (clock.monotonicMs() - failedAtMs < REOPEN_BACKOFF_MS) {
      throw new IOException(
          "the metadata log is offline after a failure: " + before.getMessage(), before);
    }
    failedAtMs = clock.monotonicMs();
    current.close(false);
    PartitionLog opened = open().log();
    opened.truncation().truncateTo(committedEndOffset);
    becomeLeader(opened);
    failure = null;
    LOG.warn("The metadata log accepts writes again, in epoch {}", epoch);
    return opened;
  }

  @Override
  public void append(List<ApiMessageAndVersion> records, Reply<Long> reply) {
    PartitionLog to = log;
    Listener commitListener = listener;
    if (to == null || commitListener == null) {
      throw new IllegalStateException("The metadata log is not started");
    }
    MetadataBatch batch;
    try {
      to = writable(to);
      long startMs = clock.monotonicMs();
      long nowMs = clock.wallMs();
      long baseOffset = to.logEndOffset();
      ByteBuffer encoded = MetadataBatches.encode(records, baseOffset, epoch, nowMs);
      int bytes = encoded.remaining();
      AppendResult result = to.append(encoded, epoch, AppendOrigin.METADATA);
      to.syncs().flushAndWait();
      metrics.onCommit(records.size(), startMs, clock.monotonicMs());
      bytesSinceSnapshot += bytes;
      recordAppend(nowMs);
      commit(to);
      batch = new MetadataBatch(result.baseOffset(), result.lastOffset(), epoch, nowMs, records);
    } catch (AppendRejectedException e) {
      reply.fail(new IOException("Metadata records were rejected: " + e.getMessage(), e));
      return;
    } catch (IOException e) {
      failed(e); // the state on disk is unknown, so no append may follow
      reply.fail(e);
      return;
    }
    commitListener.onCommit(batch);
    reply.succeed(batch.lastOffset());
  }

  /**
   * Detects that the log has failed outside an append, as when a snapshot is taken. A failed log
   * rejects writes until it is reopened.
   */
  private void checkForFailure(PartitionLog current) {
    String reason = current.failure();
    if (failure == null && reason != null) {
      failed(new IOException(reason));
    }
  }

  private void failed(IOException cause) {
    if (failure == null) {
      failedAtMs = clock.monotonicMs();
    }
    failure = cause;
  }

  @Override
  public boolean isSnapshotDue() {
    if (failure != null || clock.monotonicMs() < nextSnapshotTryMs) {
      return false;
    }
    long intervalMs = snapshotConfig.maxIntervalMs();
    return bytesSinceSnapshot >= snapshotConfig.maxBytes()
        || (intervalMs > 0 && bytesSinceSnapshot > 0 && clock.wallMs() - sinceMs >= intervalMs);
  }

  @Override
  public void takeSnapshot(Consumer<ImageWriter> content) throws IOException {
    PartitionLog current = log;
    if (current == null) {
      throw new IllegalStateException("The metadata log is not started");
    }
    nextSnapshotTryMs = clock.monotonicMs() + SNAPSHOT_BACKOFF_MS;
    long endOffset = current.logEndOffset();
    SnapshotId id = new SnapshotId(endOffset, current.epochs().epochForOffset(endOffset - 1));
    try (SnapshotFile file =
        new SnapshotFile(
            dir,
            id,
            new QuorumVoter(nodeId, directoryId, null),
            "",
            lastAppendMs,
            clock.wallMs())) {
      content.accept(file);
      file.close(true); // Kafka's images close it themselves
    } catch (UncheckedIOException e) {
      throw e.getCause() == null ? new IOException(e) : e.getCause();
    }
    bytesSinceSnapshot = 0;
    sinceMs = clock.wallMs();
    LOG.info("Wrote the metadata snapshot {}", id.fileName());
    try {
      cleanLog(current);
    } finally {
      checkForFailure(current);
    }
  }

  /**
   * Rolls the log, so that whole segments can be deleted, and deletes those that both retained
   * snapshots cover.
   */
  private void cleanLog(PartitionLog current) throws IOException {
    current.rolls().roll();
    current.syncs().flushAndWait();
    long newStartOffset = snapshots.deleteOld();
    if (newStartOffset > current.logStartOffset()) {
      try {
        current.retention().advanceLogStartOffset(newStartOffset, current.logEndOffset());
      } catch (LogOffsetOutOfRangeException e) {
        throw new IOException(e);
      }
    }
    int _ = current.retention().deleteOldSegments(current.logEndOffset());
    for (String name : current.files().takeFilesToDelete()) {
      dir.delete(name);
    }
    dir.sync();
  }

  @Override
  public QuorumState state() {
    PartitionLog current = log;
    long end = current == null ? 0 : current.logEndOffset();
    return new QuorumState(nodeId, epoch, directoryId, end, end);
  }

  @Override
  public QuorumMetrics metrics() {
    return metrics.of(state(), clock.monotonicMs());
  }

  @Override
  public void close() throws IOException {
    PartitionLog current = log;
    log = null;
    if (current != null) {
      checkForFailure(current);
      boolean isIntact = failure == null && current.failure() == null;
      if (isIntact && epoch > 0 && current.logEndOffset() == committedEndOffset) {
        CleanShutdownMarker.close(current, true);
      } else {
        current.close(isIntact); // the start failed, or the log has uncommitted records
      }
    }
  }
}
