package dev.tidemark.log;

import dev.tidemark.env.Probe;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import dev.tidemark.protocol.batch.BatchRules;
import dev.tidemark.protocol.batch.BatchValidator;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The append path of a log: validates batches, assigns offsets and leader epochs, writes them, and
 * only then advances the log end offset.
 */
final class LogAppender {
  private final LogState state;
  private final BatchValidator validator = new BatchValidator();
  private final BatchHeader header = new BatchHeader();
  private @Nullable BatchRules rules;

  // Of the append in progress.
  private ArrivalSource source = ArrivalSource.NOW;
  private long nowMs;

  LogAppender(LogState state) {
    this.state = state;
  }

  AppendResult append(ByteBuffer records, int leaderEpoch, AppendOrigin origin)
      throws AppendRejectedException, IOException {
    if (origin == AppendOrigin.CLIENT) {
      ClientBatch batch = clientBatch(records);
      batch.validate(
          validator,
          DecompressionBudget.of(DecompressionBudget.MAX_BATCH_BYTES),
          state.clock.wallMs());
      return append(batch, leaderEpoch, false);
    }
    return write(records, leaderEpoch, origin, origin == AppendOrigin.TRANSACTION_MARKER);
  }

  ClientBatch clientBatch(ByteBuffer records) {
    if (rules == null) {
      rules = rules();
    }
    return new ClientBatch(records, rules);
  }

  boolean validateIfSmall(ClientBatch batch, DecompressionBudget budget)
      throws AppendRejectedException {
    return batch.validateIfSmall(validator, budget, state.clock.wallMs());
  }

  /**
   * Appends a validated batch. With {@code mayWait}, it may throw {@link SegmentRollingException}.
   */
  AppendResult append(ClientBatch batch, int leaderEpoch, boolean mayWait)
      throws AppendRejectedException, IOException {
    ByteBuffer records = batch.validatedRecords();
    ProducerWindow.Batch duplicate = checkSequence(records);
    if (duplicate != null) {
      Probe.DUPLICATE_BATCH.reached();
      return new AppendResult(
          duplicate.firstOffset(),
          duplicate.lastOffset(),
          duplicate.timestampMs(),
          state.logStartOffset(),
          true);
    }
    return write(records, leaderEpoch, AppendOrigin.CLIENT, mayWait);
  }

  private AppendResult write(
      ByteBuffer batches, int leaderEpoch, AppendOrigin origin, boolean mayWait)
      throws AppendRejectedException, IOException {
    int start = batches.position();
    int end = batches.limit();
    if (end - start > state.config().segmentBytes()) {
      throw new AppendRejectedException(
          Errors.RECORD_LIST_TOO_LARGE,
          (end - start)
              + " bytes of records for "
              + state.id
              + " do not fit into a segment, segment.bytes = "
              + state.config().segmentBytes()
              + ".");
    }
    long base = state.logEndOffset();
    long last = assign(batches, leaderEpoch, origin);
    source = ArrivalSource.NOW;
    nowMs = state.clock.wallMs();
    long ageMs = activeAgeMs(header.maxTimestampMs(), arrivalMs());
    if (origin != AppendOrigin.COORDINATOR || !postponeRoll(end - start, last, ageMs)) {
      maybeRoll(end - start, base, last, ageMs, mayWait);
    }
    writeRun(batches, start, end, false);
    long appendTimeMs =
        origin == AppendOrigin.CLIENT && state.config().logAppendTime()
            ? header.maxTimestampMs()
            : -1;
    return new AppendResult(base, last, appendTimeMs, state.logStartOffset(), false);
  }

  private BatchRules rules() {
    LogConfig config = state.config();
    return new BatchRules(
        state.id.dirName(),
        config.compact(),
        config.maxMessageBytes(),
        config.logAppendTime(),
        config.timestampBeforeMaxMs(),
        config.timestampAfterMaxMs(),
        BatchRules.compressionIdOf(config.compressionType()),
        config.gzipLevel(),
        config.lz4Level(),
        config.zstdLevel(),
        config.maxDecompressedMessageBytes());
  }

  private ProducerWindow.@Nullable Batch checkSequence(ByteBuffer batch)
      throws AppendRejectedException {
    header.wrap(batch, batch.position());
    if (!header.hasProducerId()) {
      return null;
    }
    ProducerWindow.Batch duplicate = state.producers.duplicateOf(header);
    if (duplicate == null) {
      state.producers.checkClientBatch(header);
    }
    return duplicate;
  }

  /** Assigns offsets and the leader epoch to all batches. Returns the last offset. */
  private long assign(ByteBuffer batches, int leaderEpoch, AppendOrigin origin)
      throws AppendRejectedException {
    long next = state.logEndOffset();
    int at = batches.position();
    while (at < batches.limit()) {
      requireCompleteBatch(batches, at);
      header.setBaseOffset(next);
      header.setLeaderEpoch(leaderEpoch);
      if (origin != AppendOrigin.CLIENT && header.hasProducerId()) {
        checkCoordinatorBatch(batches);
      }
      next = header.lastOffset() + 1;
      at += (int) header.sizeInBytes();
    }
    if (next == state.logEndOffset()) {
      throw new AppendRejectedException(
          Errors.INVALID_RECORD, "There is no record batch for " + state.id);
    }
    return next - 1;
  }

  private void requireCompleteBatch(ByteBuffer batches, int at) throws AppendRejectedException {
    int remaining = batches.limit() - at;
    header.wrap(batches, at);
    if (remaining < BatchHeader.SIZE
        || header.sizeInBytes() < BatchHeader.SIZE
        || header.sizeInBytes() > remaining
        || header.magic() != BatchHeader.MAGIC_V2
        || header.lastOffsetDelta() < 0) {
      throw new AppendRejectedException(
          Errors.CORRUPT_MESSAGE,
          "The records for "
              + state.id
              + " have no complete batch at byte "
              + (at - batches.position())
              + " of "
              + batches.remaining());
    }
  }

  private void checkCoordinatorBatch(ByteBuffer batches) throws AppendRejectedException {
    state.producers.checkEpoch(header);
    if (header.isControl()) {
      BatchRecords.EndMarker marker = BatchRecords.endMarker(batches, header.position());
      if (marker != null) {
        state.producers.checkMarker(header, marker);
      }
    }
  }

  /**
   * Appends batches from the leader. A partial batch at the end is ignored. If it rejects one, the
   * log is unchanged. With {@code mayWait}, it may throw {@link SegmentRollingException} before it
   * has written any.
   */
  AppendResult appendReplicated(ByteBuffer records, ArrivalSource arrivals, boolean mayWait)
      throws AppendRejectedException, IOException {
    source = arrivals;
    nowMs = state.clock.wallMs();
    int start = records.position();
    int end = records.limit();
    long base = -1;
    int runStart = start;
    long runBase = -1;
    long runMaxTimestampMs = -1;
    long runArrivalMs = Arrival.NO_TIME;
    boolean runHasGap = false;
    long last = -1;
    int at = start;
    checkReplicated(records);
    while (isCompleteBatch(records, at)) {
      int size = (int) header.sizeInBytes();
      if (base < 0) {
        base = header.baseOffset();
        if (base < state.logEndOffset()) {
          LogTruncation.rebase(state, base);
        }
      }
      if (runBase < 0) {
        runBase = header.baseOffset();
      } else if (at + size - runStart > state.config().segmentBytes()
          || header.lastOffset() - runBase > Integer.MAX_VALUE) {
        long ageMs = activeAgeMs(runMaxTimestampMs, runArrivalMs);
        maybeRoll(at - runStart, runBase, last, ageMs, mayWait && runStart == start);
        writeRun(records, runStart, at, runHasGap);
        runHasGap = false;
        header.wrap(records, at);
        runStart = at;
        runBase = header.baseOffset();
        runMaxTimestampMs = -1;
        runArrivalMs = Arrival.NO_TIME;
      }
      runHasGap |= header.baseOffset() > (last < 0 ? state.logEndOffset() : last + 1);
      last = header.lastOffset();
      runMaxTimestampMs = Math.max(runMaxTimestampMs, header.maxTimestampMs());
      runArrivalMs = Math.max(runArrivalMs, arrivalMs());
      at += size;
    }
    if (at > runStart) {
      long ageMs = activeAgeMs(runMaxTimestampMs, runArrivalMs);
      maybeRoll(at - runStart, runBase, last, ageMs, mayWait && runStart == start);
      writeRun(records, runStart, at, runHasGap);
    }
    records.limit(end).position(start);
    return new AppendResult(base, last, -1, state.logStartOffset(), false);
  }

  private boolean isCompleteBatch(ByteBuffer records, int at) {
    int remaining = records.limit() - at;
    if (remaining < BatchHeader.SIZE) {
      return false;
    }
    header.wrap(records, at);
    return header.sizeInBytes() <= remaining && header.sizeInBytes() >= BatchHeader.SIZE;
  }

  private void checkReplicated(ByteBuffer records) throws AppendRejectedException {
    long expectedOffset = state.logEndOffset();
    int start = records.position();
    for (int at = start; isCompleteBatch(records, at); at += (int) header.sizeInBytes()) {
      checkReplicatedBatch(at - start, expectedOffset);
      expectedOffset = header.lastOffset() + 1;
    }
  }

  private void checkReplicatedBatch(int at, long expectedOffset) throws AppendRejectedException {
    if (header.magic() != BatchHeader.MAGIC_V2
        || !header.crcMatches()
        || header.lastOffsetDelta() < 0) {
      throw new AppendRejectedException(
          Errors.CORRUPT_MESSAGE,
          "The leader sent a damaged batch for " + state.id + " at byte " + at + ": " + header);
    }
    boolean containsLogStart = at == 0 && header.lastOffset() >= expectedOffset && isEmpty();
    if (header.baseOffset() < expectedOffset && !containsLogStart) {
      throw new AppendRejectedException(
          Errors.OFFSET_OUT_OF_RANGE,
          "The leader sent "
              + header
              + " for "
              + state.id
              + ", whose next offset is "
              + expectedOffset
              + "; truncate first.");
    }
  }

  private boolean isEmpty() {
    return state.logStartOffset() == state.logEndOffset() && state.segments.sizeInBytes() == 0;
  }

  /** Writes batches that belong to one segment, and then updates the log's state. */
  private void writeRun(ByteBuffer batches, int from, int to, boolean hasGap) throws IOException {
    Segment active = state.segments.active();
    if (!active.exists()) {
      active.create();
      state.unsynced.markNamesChanged();
    }
    if (hasGap) {
      SegmentMarkers.markSparse(state.dir, state.unsynced, active.baseOffset());
    }
    if (active.size() > 0 && EpochMarker.is(header.wrap(batches, from))) {
      long _ = active.fileTimeMs(); // before the marker changes it
    }
    int position = batches.position();
    int limit = batches.limit();
    try {
      active.write(batches.limit(to).position(from));
    } finally {
      batches.limit(limit).position(position);
    }
    for (int at = from; at < to; ) {
      header.wrap(batches, at);
      state.arrivals.onAppended(header, arrivalMs());
      state.onAppended(header, batches);
      at += (int) header.sizeInBytes();
    }
    long monotonicMs = state.clock.monotonicMs();
    state.arrivals.onWritten(monotonicMs);
    state.flushes.onAppend(monotonicMs);
  }

  /** When the batch in {@link #header} arrived. An election must not restart retention. */
  private long arrivalMs() {
    return EpochMarker.is(header) ? Arrival.NO_TIME : source.arrivalMs(header, nowMs);
  }

  private long activeAgeMs(long maxTimestampMs, long arrivalMs) throws IOException {
    return state.arrivals.activeAgeMs(maxTimestampMs, arrivalMs, nowMs);
  }

  /**
   * A coordinator cannot wait within an append, so a served log's segment takes its records even if
   * it is full; see {@link LogRolls#awaitRoll}. Returns false if they cannot be stored there.
   */
  private boolean postponeRoll(int bytes, long last, long ageMs) throws IOException {
    Segment active = state.segments.active();
    BackgroundFiles background = state.background();
    if (background == null || !active.canHold(bytes, last)) {
      return false;
    }
    if (active.mustRoll(bytes, last, ageMs, state.config())) {
      background.onOverfilled(active);
    }
    return true;
  }

  private void maybeRoll(int bytes, long base, long last, long ageMs, boolean mayWait)
      throws SegmentRollingException, IOException {
    Segment active = state.segments.active();
    if (!active.mustRoll(bytes, last, ageMs, state.config())) {
      return;
    }
    boolean farGap = last - state.logEndOffset() > Integer.MAX_VALUE;
    long newBase = farGap ? base : state.logEndOffset();
    BackgroundFiles background = state.background();
    if (active.size() > 0 && mayWait && !farGap && background != null) {
      background.startRoll(newBase);
      throw new SegmentRollingException(state.id);
    } else if (active.size() > 0) {
      state.roll(newBase);
    } else {
      state.deleteLastSegment();
      state.startSegment(newBase);
    }
  }
}
