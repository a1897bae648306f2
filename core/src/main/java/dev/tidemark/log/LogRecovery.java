package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads a log from its partition directory. After a clean shutdown, only file sizes and the end of the last segment are checked. Otherwise every batch from the recovery point on is validated, the indexes are rebuilt, and the log is truncated at the first incomplete batch, invalid batch or unexplained gap. Data below the recovery point was synced, so damage there is a disk fault, which is reported and never silently truncated. */
final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final LogState state;
  private final LogOpening opening;
  private final LogFolder files;
  private final HeaderDamage headers;

  /** Segments below the recovery point whose indexes were rebuilt. */
  private final List<Segment> reindexed = new ArrayList<>();

  private boolean epochsContradictBatches;

  private LogRecovery(LogState state, LogOpening opening, LogFolder files) {
    this.state = state;
    this.opening = opening;
    this.files = files;
    this.headers = new HeaderDamage(state, opening);
  }

  static LogState open(
      LogId id, Directory folder, LogSettings settings, LogOpening opening, Clock clock)
      throws IOException {
    LogFolder.requireOwnedBy(id, folder);
    if (opening.appendsSynced()) {
      folder.create();
      SyncedLogCheck.LastBatch last = SyncedLogCheck.run(folder);
      if (opening.cleanStop()) {
        requireWhole(folder, last.endOffset(), opening.recoveryPoint());
      } else {
        // The previous process may have died after a failed sync, so the last batch counts as
        // unsynced.
        UnsyncedRewrite.run(folder, last.baseOffset(), last.position());
      }
    }
    if (opening.afterFailure()) {
      folder.create();
      UnsyncedRewrite.run(folder, opening.recoveryPoint(), 0);
    }
    LogState state = new LogState(id, folder, settings, clock);
    try {
      folder.create();
      List<String> names = SwapFiles.complete(folder);
      if (!opening.appendsSynced()) {
        new SegmentCheck(folder, names, opening, settings).run();
      }
      LogFolder files = LogFolder.tidy(id, folder, names, state.unsynced);
      new LogRecovery(state, opening, files).run();
      SegmentMarkers.complete(state);
      TxnIndexChecksum.updateAll(state);
      return state;
    } catch (IOException | RuntimeException e) {
      try {
        state.closeFiles();
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  /** No write was in progress at a clean shutdown, so no batch may be torn. */
  private static void requireWhole(Directory folder, long endOffset, long endOffsetAtStop)
      throws CorruptLog {
    if (endOffset < endOffsetAtStop) {
      throw new CorruptLog(
          "%s ends at offset %d, but ended at %d at the last clean shutdown: it was truncated or replaced since. Nothing was changed. Restore the directory from a backup."
              .formatted(folder.path(), endOffset, endOffsetAtStop));
    }
  }

  private void run() throws IOException {
    for (long offset : files.snapshots()) {
      state.snapshots.found(offset);
    }
    for (long base : files.segments()) {
      long bytes = state.folder.size(FileNames.of(base, FileNames.LOG));
      if (bytes > Integer.MAX_VALUE) {
        throw new CorruptLog(
            state.folder.path()
                + "/"
                + FileNames.of(base, FileNames.LOG)
                + " has "
                + bytes
                + " bytes, more than a segment can have: it does not belong to this log. Move it away.");
      }
      state.segments.add(new Segment(state.folder, base, (int) bytes, state.clock.wallMs()));
    }
    boolean isNew = state.segments.count() == 0;
    if (isNew) {
      // The segment file is created by the first append.
      state.logEndOffset = opening.logStartOffset();
      state.segments.add(new Segment(state.folder, state.logEndOffset, 0, state.clock.wallMs()));
    } else if (!opening.cleanStop()) {
      state.unsynced.noteNamesChanged();
    }
    loadEpochs();
    if (isNew) {
      LOG.debug("{} is empty", state.id);
    } else if (opening.cleanStop()) {
      openClean();
    } else {
      recoverFrom(Math.max(0, state.segments.floor(opening.recoveryPoint())));
    }
    settleOffsets();
    settleEpochs();
    settleProducers();
    syncReindexed();
    releaseFiles();
  }

  // --- segments ---

  private void openClean() throws IOException {
    int last = state.segments.count() - 1;
    for (int i = 0; i < last; i++) {
      if (!state.segments.get(i).indexesLookWhole()) {
        LOG.warn("Rebuilding the missing or damaged indexes of {}", state.segments.get(i).path());
        rebuild(i, true);
      }
    }
    Segment active = state.segments.active();
    boolean trusted = active.size() == 0 || active.indexesLookWhole();
    long end = trusted ? active.findEnd(state.settings.indexIntervalBytes()) : -1;
    // A clean shutdown leaves the recovery point at the log end offset, and no CRC covers a base
    // offset.
    boolean isRaised =
        end > opening.recoveryPoint() && opening.recoveryPoint() > active.baseOffset();
    if (end >= 0 && !isRaised) {
      state.logEndOffset = end;
    } else {
      LOG.warn(
          "{} has an unexpected end after a clean shutdown; recovering the whole segment",
          active.path());
      rebuild(last, false);
    }
  }

  private void recoverFrom(int first) throws IOException {
    for (int i = 0; i < first; i++) {
      if (!state.segments.get(i).indexesLookWhole()) {
        LOG.warn("Rebuilding the missing or damaged indexes of {}", state.segments.get(i).path());
        rebuild(i, true);
      }
    }
    state.logEndOffset = state.segments.get(first).baseOffset();
    for (int i = first; i < state.segments.count(); i++) {
      Segment segment = state.segments.get(i);
      if (!followsOn(segment)) {
        requireUnsynced(segment, 0, "does not start where the previous segment ends");
        if (opening.marksTruncation(false)) {
          ExpectedEndMarker.raise(state.folder, ExpectedEndMarker.UNKNOWN);
        }
        dropFrom(i, segment, 0, "does not start where the previous segment ends");
        return;
      }
      if (segment.size() > 0) {
        LOG.info(
            "[Log partition={}, dir={}] Recovering unflushed segment {} ({} of {})",
            state.id,
            state.folder.path(),
            segment.baseOffset(),
            i - first + 1,
            state.segments.count() - first);
      }
      if (rebuild(i, false)) {
        dropFrom(i + 1, segment, segment.size(), "was truncated");
      } else if (i < state.segments.count() - 1) {
        segment.seal();
        state.flushes.noteSealed();
      }
    }
  }

  /** A gap before a segment means lost records, unless it is below the recovery point or has a gap marker. */
  private boolean followsOn(Segment segment) throws IOException {
    long baseOffset = segment.baseOffset();
    if (baseOffset <= state.logEndOffset) {
      return baseOffset == state.logEndOffset;
    }
    return state.logEndOffset < opening.recoveryPoint()
        || state.folder.exists(SegmentMarkers.name(SegmentMarkers.GAP, baseOffset));
  }

  private void dropFrom(int index, Segment where, int position, String why) throws IOException {
    while (state.segments.count() > index) {
      Segment stray = state.segments.active();
      LOG.warn(
          "Removing {} ({} bytes) from {}: it follows {}, which {} at position {}",
          stray.path(),
          stray.size(),
          state.id,
          where.path(),
          why,
          position);
      state.segments.removeLast();
      state.drop(stray);
    }
    state.folder.sync();
  }

  /**
 * Validates each batch of a segment and rebuilds its indexes. Returns true if it had to be truncated.
 *
 * @param synced true if the whole segment was synced, so that it must not be truncated
 */
  private boolean rebuild(int index, boolean synced) throws IOException {
    Segment segment = state.segments.get(index);
    int bytes = segment.size();
    if (synced) {
      TxnIndexChecksum.beginRebuild(state.folder, segment.baseOffset());
      reindexed.add(segment);
    }
    segment.startRebuild();
    long next = segment.baseOffset();
    LogFile file = segment.file();
    BatchScanner scanner = new BatchScanner(file, 0, bytes, BatchScanner.FAR_BYTES);
    String fault = null;
    while (fault == null && scanner.next()) {
      fault = faultOf(scanner, next);
      if (fault == null && headers.isDisplaced(index, bytes, scanner, next)) {
        fault =
            "has a batch at offset %d instead of %d"
                .formatted(scanner.header().baseOffset(), next);
      }
      if (fault == null) {
        requireEpochInOrder(segment, scanner);
        noteEpoch(scanner.header());
        segment.added(scanner.header(), state.settings.indexIntervalBytes());
        next = scanner.header().lastOffset() + 1;
      }
    }
    boolean isCompleteBatch = fault != null;
    fault = fault == null ? scanner.fault() : fault;
    if (index == state.segments.count() - 1 || !synced) {
      state.logEndOffset = next;
    }
    if (fault == null) {
      if (synced) {
        segment.seal();
      }
      return false;
    }
    long position = scanner.position();
    if (synced || next < opening.recoveryPoint()) {
      requireUnsynced(segment, position, fault);
      throw damaged(segment, position, fault);
    }
    if (opening.marksTruncation(
        isCompleteBatch || headers.wasWrittenInFull(file, position, bytes))) {
      ExpectedEndMarker.raise(state.folder, ExpectedEndMarker.UNKNOWN);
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

  /** An interrupted write cannot cause an epoch out of order, and either of the two batches may be the damaged one. */
  private void requireEpochInOrder(Segment segment, BatchScanner scanner) throws CorruptLog {
    String fault = headers.checkEpoch(scanner.header());
    if (fault != null) {
      throw new CorruptLog(
          "%s is damaged at or before position %d: it %s. %s stays offline until it is copied again from a leader on another broker. If there is none, restore it from a backup."
              .formatted(segment.path(), scanner.position(), fault, state.id));
    }
  }

  private void requireUnsynced(Segment segment, long position, String fault) throws CorruptLog {
    if (state.logEndOffset < opening.recoveryPoint() && !opening.cleanStop()) {
      throw damaged(segment, position, fault);
    }
  }

  private CorruptLog damaged(Segment segment, long position, String fault) {
    return new CorruptLog(
        segment.path()
            + " is damaged at position "
            + position
            + ": it "
            + fault
            + ". The log was synced up to offset "
            + opening.recoveryPoint()
            + " before, so this is not an interrupted write. "
            + state.id
            + " stays offline until it is copied again from a leader on another broker. If there is none, restore it from a backup.");
  }

  // --- state derived from the segments ---

  private void settleOffsets() throws IOException {
    long first = state.segments.first().baseOffset();
    state.logStartOffset = Math.max(opening.logStartOffset(), first);
    long synced = opening.cleanStop() ? state.logEndOffset : opening.recoveryPoint();
    state.flushes.startAt(Math.min(synced, state.logEndOffset));
    if (!opening.cleanStop() && state.logEndOffset < opening.recoveryPoint()) {
      LOG.warn(
          "{} ends at {}, but was synced up to {} before: files are missing or were replaced",
          state.id,
          state.logEndOffset,
          opening.recoveryPoint());
    }
    if (state.logStartOffset > state.logEndOffset) {
      LOG.warn(
          "{} ends at {}, below its log start offset {}; truncating it fully and starting there",
          state.id,
          state.logEndOffset,
          state.logStartOffset);
      new Truncation(state).truncateFullyAndStartAt(state.logStartOffset);
      state.flushes.syncNow();
    }
  }

  private void loadEpochs() throws IOException {
    LeaderEpochs loaded =
        files.hasEpochs() ? LeaderEpochs.parse(state.folder.readAll(FileNames.EPOCHS)) : null;
    if (loaded != null) {
      state.epochs = loaded;
    } else {
      if (files.hasEpochs()) {
        LOG.warn(
            "{}/{} is damaged; rebuilding the leader epochs from the batches",
            state.folder.path(),
            FileNames.EPOCHS);
      }
      epochsContradictBatches = state.segments.sizeInBytes() > 0 || files.hasEpochs();
    }
  }

  private void noteEpoch(BatchHeader batch) {
    if (batch.leaderEpoch() > state.epochs.latest()) {
      state.epochs.assign(batch.leaderEpoch(), batch.baseOffset());
    } else if (batch.leaderEpoch() >= 0
        && state.epochs.epochForOffset(batch.baseOffset()) != batch.leaderEpoch()) {
      epochsContradictBatches = true;
    }
  }

  /** After a kill, the log start offset may fall back to its checkpointed value while the epoch file reflects a later one. The file then lacks the epochs of the records in between. */
  private boolean epochsBeginTooLate() throws IOException {
    long first =
        state.epochs.starts().isEmpty()
            ? Long.MAX_VALUE
            : state.epochs.starts().get(0).startOffset();
    if (first <= state.logStartOffset || state.logEndOffset <= state.logStartOffset) {
      return false;
    }
    int holding = Math.max(0, state.segments.floor(state.logStartOffset));
    BatchScanner scanner = state.segments.get(holding).far(0);
    while (scanner.next()) {
      BatchHeader batch = scanner.header();
      if (batch.lastOffset() >= state.logStartOffset) {
        return batch.leaderEpoch() >= 0
            && Math.max(batch.baseOffset(), state.logStartOffset) < first;
      }
    }
    return false;
  }

  private void settleEpochs() throws IOException {
    if (epochsContradictBatches || epochsBeginTooLate()) {
      Probe.RECOVERY_REBUILDS_EPOCHS.reached();
      LeaderEpochs rebuilt = new LeaderEpochs();
      for (int i = 0; i < state.segments.count(); i++) {
        BatchScanner scanner = state.segments.get(i).far(0);
        while (scanner.next()) {
          rebuilt.assign(scanner.header().leaderEpoch(), scanner.header().baseOffset());
        }
      }
      rebuilt.markChanged();
      state.epochs = rebuilt;
    }
    state.epochs.truncateFromEnd(state.logEndOffset);
    state.epochs.truncateFromStart(state.logStartOffset);
    if (!opening.cleanStop() && files.hasEpochs()) {
      // The previous process may not have synced the file or its name.
      state.unsynced.noteWritten(FileNames.EPOCHS);
    }
    state.writeEpochs();
  }

  private void settleProducers() throws IOException {
    state.snapshots.deleteAbove(state.logEndOffset);
    new ProducerReplay(state, true).at(opening).run(state.logEndOffset);
    state.snapshots.deleteStray(state.segments);
  }

  /** Syncs the rebuilt indexes here, because the next flush may be far off and the cleaner stops at an unsynced segment. */
  private void syncReindexed() throws IOException {
    for (Segment segment : reindexed) {
      if (state.segments.first().baseOffset() <= segment.baseOffset()) { // unless the log was fully truncated
        for (LogFile file : segment.takeUnsynced()) {
          file.sync();
        }
        segment.unpin();
      }
    }
    if (!reindexed.isEmpty()) {
      state.folder.sync();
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
