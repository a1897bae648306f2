package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.cleaner.SwapFiles;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a log from its partition directory. After a clean shutdown, only file sizes and the end of
 * the last segment are checked. Otherwise every batch from the recovery point on is validated, the
 * indexes are rebuilt, and the log is truncated at the first incomplete batch, invalid batch or
 * unexplained gap. Data below the recovery point was synced, so damage there is a disk fault, which
 * is reported and never silently truncated.
 */
final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final LogState state;
  private final LogOpenOptions options;
  private final PartitionFiles files;
  private final HeaderDamage headers;

  /** Segments below the recovery point whose indexes were rebuilt. */
  private final List<Segment> reindexed = new ArrayList<>();

  private boolean epochsContradictBatches;

  private LogRecovery(LogState state, LogOpenOptions options, PartitionFiles files) {
    this.state = state;
    this.options = options;
    this.files = files;
    this.headers = new HeaderDamage(state, options);
  }

  static LogState open(
      LogId id, Directory dir, LogConfig config, LogOpenOptions options, Clock clock)
      throws IOException {
    PartitionFiles.requireOwnedBy(id, dir);
    if (options.afterFailure()) {
      dir.create();
      UnsyncedRewrite.run(dir, options.recoveryPoint(), 0);
    }
    LogState state = new LogState(id, dir, config, clock);
    return Failures.getOrUndo(
        () -> {
          dir.create();
          List<String> names = SwapFiles.complete(dir);
          if (!options.appendsSynced()) {
            new SegmentCheck(dir, names, options, config).run();
          }
          PartitionFiles files = PartitionFiles.load(id, dir, names, state.unsynced);
          new LogRecovery(state, options, files).run();
          SegmentMarkers.complete(state.dir, state.segments);
          TxnIndexChecksum.updateAll(state.dir);
          TxnIndexChecksum.loadSums(state.dir, state.segments, names);
          state.transitionToRecovered();
          return state;
        },
        state::closeFiles);
  }

  private void run() throws IOException {
    for (long offset : files.snapshots()) {
      state.snapshots.register(offset);
    }
    for (long base : files.segments()) {
      long bytes = state.dir.size(FileNames.of(base, FileNames.LOG));
      if (bytes > Integer.MAX_VALUE) {
        throw new CorruptLogException(
            state.dir.path()
                + "/"
                + FileNames.of(base, FileNames.LOG)
                + " has "
                + bytes
                + " bytes, more than a segment can have: it does not belong to this log. Move it away.");
      }
      state.loadSegment(new Segment(state.dir, base, (int) bytes, state.clock.wallMs()));
    }
    boolean isNew = state.segments.count() == 0;
    if (isNew) {
      // The segment file is created by the first append.
      state.loadEndOffset(options.logStartOffset());
      state.loadSegment(new Segment(state.dir, state.logEndOffset(), 0, state.clock.wallMs()));
    } else if (!options.cleanShutdown()) {
      state.unsynced.markNamesChanged();
    }
    loadEpochs();
    if (isNew) {
      LOG.debug("{} is empty", state.id);
    } else if (options.cleanShutdown()) {
      openClean();
    } else {
      recoverFrom(Math.max(0, state.segments.floor(options.recoveryPoint())));
    }
    recoverOffsets();
    recoverEpochs();
    recoverProducers();
    syncReindexed();
    releaseFiles();
  }

  // --- segments ---

  private void openClean() throws IOException {
    int last = state.segments.count() - 1;
    checkIndexesBelow(last);
    Segment active = state.segments.active();
    boolean trusted = active.size() == 0 || active.indexesLookValid();
    long end = trusted ? active.findEnd(state.config().indexIntervalBytes()) : -1;
    // After a clean shutdown the recovery point is the log end offset, or the last offset if the
    // log has no summary. A higher end suggests a damaged base offset, which no CRC covers.
    boolean isRaised =
        end - 1 > options.recoveryPoint() && options.recoveryPoint() > active.baseOffset();
    if (end >= 0 && !isRaised) {
      state.loadEndOffset(end);
      active.loadMaxTimestamp(state.clock.wallMs());
    } else {
      LOG.warn(
          "{} has an unexpected end after a clean shutdown; recovering the whole segment",
          active.path());
      rebuild(last, false);
    }
  }

  private void checkIndexesBelow(int end) throws IOException {
    for (int i = 0; i < end; i++) {
      Segment segment = state.segments.get(i);
      if (segment.indexesLookValid()) {
        segment.loadMaxTimestamp(state.clock.wallMs());
        segment.close(); // a log may have thousands
      } else {
        LOG.warn("Rebuilding the missing or damaged indexes of {}", segment.path());
        rebuild(i, true);
      }
    }
  }

  private void recoverFrom(int first) throws IOException {
    checkIndexesBelow(first);
    state.loadEndOffset(state.segments.get(first).baseOffset());
    for (int i = first; i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (!followsPrevious(segment)) {
        requireUnsynced(segment, 0, "does not start where the previous segment ends");
        if (options.marksTruncation(true)) {
          ManifestFile.expectEnd(state.dir, ReplicaManifest.UNKNOWN_END);
        }
        dropFrom(i, segment, 0, "does not start where the previous segment ends");
        return;
      }
      if (segment.size() > 0) {
        LOG.info(
            "[Log partition={}, dir={}] Recovering unflushed segment {} ({} of {})",
            state.id,
            state.dir.path(),
            segment.baseOffset(),
            i - first + 1,
            state.segments.count() - first);
      }
      // A checksum that matches is not written again, but a killed process may not have synced it.
      String checksum = TxnIndexChecksum.name(segment.baseOffset());
      if (state.dir.exists(checksum)) {
        state.unsynced.markWritten(checksum);
      }
      if (rebuild(i, false)) {
        dropFrom(i + 1, segment, segment.size(), "was truncated");
      } else if (i < state.segments.count() - 1) {
        segment.seal();
        state.flushes.onSealed();
      }
    }
  }

  /**
   * Whether the segment continues the log recovered so far. A gap before the segment means that
   * records were lost, unless the gap starts below the recovery point or has a gap marker.
   */
  private boolean followsPrevious(Segment segment) throws IOException {
    long baseOffset = segment.baseOffset();
    if (baseOffset <= state.logEndOffset()) {
      return baseOffset == state.logEndOffset();
    }
    return state.logEndOffset() < options.recoveryPoint()
        || state.dir.exists(SegmentMarkers.name(SegmentMarkers.GAP, baseOffset));
  }

  private void dropFrom(int index, Segment faultySegment, int position, String reason)
      throws IOException {
    while (state.segments.count() > index) {
      Segment stray = state.segments.active();
      LOG.warn(
          "Removing {} ({} bytes) from {}: it follows {}, which {} at position {}",
          stray.path(),
          stray.size(),
          state.id,
          faultySegment.path(),
          reason,
          position);
      state.deleteLastSegment();
    }
    state.dir.sync();
  }

  /**
   * Validates each batch of a segment and rebuilds its indexes. Returns true if it had to be
   * truncated.
   *
   * @param synced true if the whole segment was synced, so that it must not be truncated
   */
  private boolean rebuild(int index, boolean synced) throws IOException {
    Segment segment = state.segments.get(index);
    int bytes = segment.size();
    if (synced) {
      TxnIndexChecksum.startRebuild(state.dir, segment.baseOffset());
      reindexed.add(segment);
    }
    segment.startRebuild();
    long next = segment.baseOffset();
    LogFile file = segment.file();
    BatchScanner scanner = new BatchScanner(file, 0, bytes, BatchScanner.LONG_SCAN_BYTES);
    String fault = null;
    while (fault == null && scanner.next()) {
      fault = faultOf(scanner, next);
      if (fault == null && headers.hasDamagedBaseOffset(index, bytes, scanner, next)) {
        fault =
            "has a batch at offset %d instead of %d".formatted(scanner.header().baseOffset(), next);
      }
      if (fault == null) {
        requireEpochInOrder(segment, scanner);
        recordEpoch(scanner.header());
        segment.onAppended(scanner.header(), state.config().indexIntervalBytes());
        next = scanner.header().lastOffset() + 1;
      }
    }
    boolean isCompleteBatch = fault != null;
    fault = fault == null ? scanner.fault() : fault;
    if (index == state.segments.count() - 1 || !synced) {
      state.loadEndOffset(next);
    }
    if (fault == null) {
      if (synced) {
        segment.seal();
      }
      return false;
    }
    long position = scanner.position();
    if (synced || next < options.recoveryPoint()) {
      requireUnsynced(segment, position, fault);
      throw damaged(segment, position, fault);
    }
    boolean isLastSegment = index == state.segments.count() - 1;
    if (options.marksTruncation(
        isCompleteBatch || !isLastSegment || headers.wasWrittenInFull(file, position, bytes))) {
      ManifestFile.expectEnd(state.dir, ReplicaManifest.UNKNOWN_END);
    }
    Probe.RECOVERY_CUTS_A_TAIL.reached();
    LOG.warn(
        "{} {} at position {}; truncating {} bytes that were never synced. {} ends at offset {}",
        segment.path(),
        fault,
        position,
        bytes - position,
        state.id,
        next);
    file.truncate(position);
    file.sync();
    return true;
  }

  private @Nullable String faultOf(BatchScanner scanner, long expectedOffset) throws IOException {
    BatchHeader batch = scanner.header();
    if (batch.baseOffset() < expectedOffset || batch.lastOffsetDelta() < 0) {
      return "has the offsets "
          + batch.baseOffset()
          + " to "
          + batch.lastOffset()
          + " where "
          + expectedOffset
          + " or higher is expected";
    }
    return scanner.crcMatches() ? null : "has a batch whose CRC does not match";
  }

  /**
   * Throws if a leader epoch is out of order. Truncating would be wrong: an interrupted write
   * cannot cause this, and the damaged batch may be either this one or an earlier one.
   */
  private void requireEpochInOrder(Segment segment, BatchScanner scanner)
      throws CorruptLogException {
    String fault = headers.checkEpoch(scanner.header());
    if (fault != null) {
      throw new CorruptLogException(
          "%s is damaged at or before position %d: it %s. %s stays offline until it is copied again from a leader on another broker. If there is none, restore it from a backup."
              .formatted(segment.path(), scanner.position(), fault, state.id));
    }
  }

  private void requireUnsynced(Segment segment, long position, String fault)
      throws CorruptLogException {
    if (state.logEndOffset() < options.recoveryPoint() && !options.cleanShutdown()) {
      throw damaged(segment, position, fault);
    }
  }

  private CorruptLogException damaged(Segment segment, long position, String fault) {
    return new CorruptLogException(
        segment.path()
            + " is damaged at position "
            + position
            + ": it "
            + fault
            + ". The log was synced up to offset "
            + options.recoveryPoint()
            + " before, so this is not an interrupted write. "
            + state.id
            + " stays offline until it is copied again from a leader on another broker. If there is none, restore it from a backup.");
  }

  // --- state derived from the segments ---

  private void recoverOffsets() throws IOException {
    long first = state.segments.first().baseOffset();
    if (state.manifest.current().logStartOffset()
        > Math.max(state.logEndOffset(), options.logStartOffset())) {
      state.manifest.apply(
          new LogEdit.SetStart(state.logEndOffset())); // as after an interrupted truncation
      state.manifest.commit();
    }
    state.loadStartOffset(
        Math.max(
            Math.max(options.logStartOffset(), first), state.manifest.current().logStartOffset()));
    long synced = options.cleanShutdown() ? state.logEndOffset() : options.recoveryPoint();
    state.flushes.startAt(Math.min(synced, state.logEndOffset()));
    if (!options.cleanShutdown() && state.logEndOffset() < options.recoveryPoint()) {
      LOG.warn(
          "{} ends at {}, but was synced up to {} before: files are missing or were replaced",
          state.id,
          state.logEndOffset(),
          options.recoveryPoint());
    }
    if (state.logStartOffset() > state.logEndOffset()) {
      LOG.warn(
          "{} ends at {}, below its log start offset {}; truncating it fully and starting there",
          state.id,
          state.logEndOffset(),
          state.logStartOffset());
      LogTruncation.truncateFully(state, state.logStartOffset());
      state.flushes.syncNow();
    }
  }

  private void loadEpochs() throws IOException {
    LeaderEpochs loaded =
        files.hasEpochs() ? LeaderEpochs.parse(state.dir.readAll(FileNames.EPOCHS)) : null;
    if (loaded != null) {
      state.replaceEpochs(loaded);
    } else {
      if (files.hasEpochs()) {
        LOG.warn(
            "{}/{} is damaged; rebuilding the leader epochs from the batches",
            state.dir.path(),
            FileNames.EPOCHS);
      }
      epochsContradictBatches = state.segments.sizeInBytes() > 0 || files.hasEpochs();
    }
  }

  private void recordEpoch(BatchHeader batch) {
    if (batch.leaderEpoch() > state.epochs().latest()) {
      state.epochs().assign(batch.leaderEpoch(), batch.baseOffset());
    } else if (batch.leaderEpoch() >= 0
        && state.epochs().epochForOffset(batch.baseOffset()) != batch.leaderEpoch()) {
      epochsContradictBatches = true;
    }
  }

  /**
   * Whether the epoch file lacks the epochs of the log's first records. After a kill, the log start
   * offset may fall back to its checkpointed value although the file was already trimmed to a later
   * log start offset.
   */
  private boolean epochsStartTooLate() throws IOException {
    long first =
        state.epochs().starts().isEmpty()
            ? Long.MAX_VALUE
            : state.epochs().starts().get(0).startOffset();
    if (first <= state.logStartOffset() || state.logEndOffset() <= state.logStartOffset()) {
      return false;
    }
    int startIndex = Math.max(0, state.segments.floor(state.logStartOffset()));
    BatchScanner scanner = state.segments.get(startIndex).uncheckedScan(0);
    while (scanner.next()) {
      BatchHeader batch = scanner.header();
      if (batch.lastOffset() >= state.logStartOffset()) {
        return batch.leaderEpoch() >= 0
            && Math.max(batch.baseOffset(), state.logStartOffset()) < first;
      }
    }
    return false;
  }

  private void recoverEpochs() throws IOException {
    if (epochsContradictBatches || epochsStartTooLate()) {
      Probe.RECOVERY_REBUILDS_EPOCHS.reached();
      LeaderEpochs rebuilt = new LeaderEpochs();
      for (int i = 0; i < state.segments.count(); i++) {
        BatchScanner scanner = state.segments.get(i).uncheckedScan(0);
        while (scanner.next()) {
          rebuilt.assign(scanner.header().leaderEpoch(), scanner.header().baseOffset());
        }
      }
      rebuilt.markChanged();
      state.replaceEpochs(rebuilt);
    }
    state.epochs().truncateFromEnd(state.logEndOffset());
    state.epochs().truncateFromStart(state.logStartOffset());
    if (!options.cleanShutdown() && files.hasEpochs()) {
      // The previous process may not have synced the file or its name.
      state.unsynced.markWritten(FileNames.EPOCHS);
    }
    state.writeEpochs();
  }

  private void recoverProducers() throws IOException {
    state.snapshots.deleteAbove(state.logEndOffset());
    new ProducerReplay(state, true).at(options).run(state.logEndOffset());
    state.snapshots.deleteStray(state.segments);
  }

  /**
   * Syncs the rebuilt indexes here, because the next flush may be far off and the cleaner stops at
   * an unsynced segment.
   */
  private void syncReindexed() throws IOException {
    for (Segment segment : reindexed) {
      if (state.segments.first().baseOffset()
          <= segment.baseOffset()) { // unless the log was fully truncated
        for (LogFile file : segment.takeUnsynced()) {
          file.sync();
        }
        segment.unpin();
      }
    }
    if (!reindexed.isEmpty()) {
      state.dir.sync();
    }
  }

  private void releaseFiles() throws IOException {
    List<Segment> all = new ArrayList<>();
    for (int i = 0; i < state.segments.count(); i++) {
      all.add(state.segments.get(i));
    }
    for (Segment segment : all) {
      segment.closeIfIdle();
      segment.closeIfIdle();
    }
  }
}
