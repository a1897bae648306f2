package dev.tidemark.log;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.LeaderEpochs;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.BatchCursor;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.StoredBatchRules;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The source side of one attempt to copy a log to another log directory while the log keeps
 * changing. Detects when the attempt must start over, and gives the copy the state that cannot be
 * rebuilt from the batches. Methods with a {@code copy} parameter do blocking I/O, and run on the
 * thread that owns the copy.
 */
public final class CopySource {
  private final PartitionLog log;
  private final LogState state;
  private final LogView view;
  private final long startOffset;
  private final int truncations;
  private final ReplicaManifest atStart;

  /** Compaction may have dropped these producers' batches, so that a replay misses them. */
  private final List<ProducerWindow> producersBelowStart;

  /** Call on the log's shard. Does no I/O. */
  public CopySource(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.view = log.view();
    this.startOffset = state.logStartOffset();
    this.truncations = state.truncations();
    this.atStart = state.manifest.loaded();
    this.producersBelowStart =
        startOffset == 0
            ? List.of()
            : state.producers.below(startOffset, Integer.MAX_VALUE).sorted();
  }

  /** Empties the copy, and gives it the producer state as of the log start offset. */
  public void start(PartitionLog copy) throws IOException {

    LogState replayed = view.read(this::replayToFirstBatch);
    if (replayed == null) {
      throw new IOException("the producer state of " + log.id() + " cannot be read");
    }
    long offset = replayed.logEndOffset();
    if (copy.logEndOffset() != offset || copy.sizeInBytes() > 0 || !copy.producers().isEmpty()) {
      copy.truncation().truncateFullyAndStartAt(offset);
    }
    LogState target = copy.state();
    if (offset > 0 && !target.segments.active().exists()) {
      target.segments.active().create(); // only the file name records an empty log's end offset
      target.unsynced.markNamesChanged();
    }
    if (!replayed.producers.isEmpty()) {
      target.producers.replaceWith(replayed.producers);
      target.snapshots.take(offset, target.producers);
    }
  }

  private LogState replayToFirstBatch(LogState frozen) throws IOException {
    Segment segment = frozen.segments.get(Math.max(0, frozen.segments.floor(startOffset)));
    long offset = startOffset;
    if (startOffset > segment.baseOffset()) {
      BatchCursor first = segment.cursor(segment.checkedPositionOf(startOffset));
      if (first.next()) {
        offset = Math.min(startOffset, first.header().baseOffset());
      }
    }
    frozen.rewindView(offset);
    new ProducerReplay(frozen, false).run(offset);
    frozen.producers.restoreMissingBatches(producersBelowStart, -1, startOffset);
    return frozen;
  }

  /** Whether the files that {@link #start} read are still unchanged. Call on the shard. */
  public boolean isStartCurrent() {
    return view.isCurrent();
  }

  /** The next offset to read for a copy that ends at {@code copyEndOffset}. */
  public long nextOffset(long copyEndOffset) {
    return Math.max(copyEndOffset, startOffset);
  }

  /**
   * Whether the source has changed so that the copy must start over. After a purge, the copy may
   * have a record and never get the tombstone or marker that cancels it. Call on the shard.
   */
  public boolean isCopyOutdated(long copyEndOffset) {

    return state.truncations() != truncations
        || state.logStartOffset() > nextOffset(copyEndOffset)
        || !atStart.purged().equals(state.manifest.loaded().purged());
  }

  /** Reads the batches that follow the copy's end. Call on the thread that owns the source log. */
  public Step read(long copyEndOffset, int maxBytes) throws IOException {
    try {
      LogRead read = log.read(nextOffset(copyEndOffset), maxBytes, true, log.logEndOffset());
      return new Step(
          read,
          new StoredBatchRules(LeaderEpochs.of(state.epochs().starts()), startOffset),
          ArrivalSource.of(state.arrivals.toAnnounce(read)));
    } catch (LogOffsetOutOfRangeException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Gives the finished copy the source's manifest and all its leader epochs, including those that
   * end below the log start offset.
   */
  public void finish(PartitionLog copy) throws IOException {

    copy.manifest().apply(new LogEdit.FinishMove(state.manifest.current(), atStart.compaction()));
    copy.manifest().apply(new LogEdit.SetStart(state.logStartOffset()));
    copy.arrivals().store();
    copy.manifest().commit();
    LeaderEpochs epochs = LeaderEpochs.of(state.epochs().startsBelow(state.logEndOffset()));
    epochs.markChanged();
    copy.state().replaceEpochs(epochs);
  }

  /** A slice of the source's batches. It keeps a file open until it is appended. */
  public static final class Step {
    private final LogRead read;
    private final StoredBatchRules rules;
    private final ArrivalSource arrivals;

    private Step(LogRead read, StoredBatchRules rules, ArrivalSource arrivals) {
      this.arrivals = arrivals;
      this.read = read;
      this.rules = rules;
    }

    public boolean isEmpty() {
      return read.isEmpty();
    }

    /** Closes the file of a step that will not be appended. */
    public void release() {
      if (read.slice() != null) {
        read.slice().release();
      }
    }

    /** Whether the read reached the source's log end offset. */
    public boolean isLast() {
      return read.isEmpty() || read.nextOffset() >= read.logEndOffset();
    }

    /**
     * Appends the batches to the copy. Rejects damaged batches, since the scrubber would repair
     * only the source and the damage would remain in the copy.
     */
    public void appendTo(PartitionLog copy) throws IOException {
      ByteBuffer batches = read.copyAndRelease(Integer.MAX_VALUE);
      String fault = rules.violationIn(batches, copy.logEndOffset(), read.nextOffset());
      if (fault != null) {
        throw new IOException(
            "%s is damaged at or after offset %d (%s). Run '%s', then move it again"
                .formatted(
                    copy.id(),
                    read.startOffset(),
                    fault,
                    SuggestedCommand.of("verify", copy.id().topic(), "")));
      }
      try {
        copy.appendReplicated(batches, arrivals, false);
      } catch (AppendRejectedException e) {
        throw new IOException("The copy of " + copy.id() + " was rejected: " + e.getMessage(), e);
      }
    }
  }
}
