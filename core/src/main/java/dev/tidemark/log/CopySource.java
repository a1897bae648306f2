package dev.tidemark.log;

import dev.tidemark.env.SuggestedCommand;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A log as the source of one attempt to copy it on the same broker, while it goes on changing. It
 * tells when the attempt has to start over, and gives the copy the state that the copied batches do
 * not carry. Methods that take the copy block, and run on the thread that owns it.
 */
public final class CopySource {
  private final PartitionLog log;
  private final LogState state;
  private final LogView view;
  private final long startOffset;
  private final int truncations;
  private final int compactions;
  private final long compactedSinceMs;
  private final long deleteRetentionMs;

  /** On the log's shard; touches no file. */
  public CopySource(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.view = log.view();
    this.startOffset = state.logStartOffset;
    this.truncations = state.truncations;
    this.compactions = state.cleanEnd.passes();
    this.compactedSinceMs = state.cleanEnd.unfinishedSinceMs();
    this.deleteRetentionMs = state.settings.deleteRetentionMs();
  }

  /** Empties the copy, and gives it the producers of the records below the log start offset. */
  public void start(PartitionLog copy) throws IOException {
    LogState before = view.read(this::replayToFirstBatch);
    if (before == null) {
      throw new IOException("the producer state of " + log.id() + " cannot be read");
    }
    long offset = before.logEndOffset;
    if (copy.logEndOffset() != offset || copy.sizeInBytes() > 0 || !copy.producers().isEmpty()) {
      copy.truncateFullyAndStartAt(offset);
    }
    LogState target = copy.state();
    if (offset > 0 && !target.segments.active().exists()) {
      target.segments.active().create(); // its name is all that tells where an empty log ends
      target.unsynced.noteNamesChanged();
    }
    if (!before.producers.isEmpty()) {
      target.producers.replaceWith(before.producers);
      target.snapshots.take(offset, target.producers);
    }
  }

  private LogState replayToFirstBatch(LogState frozen) throws IOException {
    Segment segment = frozen.segments.get(Math.max(0, frozen.segments.floor(startOffset)));
    frozen.logEndOffset =
        startOffset <= segment.baseOffset()
            ? startOffset
            : Math.min(startOffset, Truncation.boundary(segment, startOffset).offset());
    new ProducerReplay(frozen, false).run(frozen.logEndOffset);
    return frozen;
  }

  /** On the shard, after {@link #start}: false if the files that it read have changed meanwhile. */
  public boolean isStartCurrent() {
    return view.isCurrent();
  }

  /** Where a copy that ends at {@code copyEndOffset} goes on. */
  public long nextOffset(long copyEndOffset) {
    return Math.max(copyEndOffset, startOffset);
  }

  /** On the shard: whether appending to the copy can no longer make it equal to the log. */
  public boolean hasOutdated(long copyEndOffset) {
    return state.truncations != truncations
        || state.logStartOffset > nextOffset(copyEndOffset)
        || mayHaveLostTombstones();
  }

  /**
   * As any reader, a copy that takes longer than {@code delete.retention.ms} may get a record and
   * miss the tombstone or abort marker that cancels it.
   */
  private boolean mayHaveLostTombstones() {
    long retentionMs = Math.min(deleteRetentionMs, state.settings.deleteRetentionMs());
    return state.cleanEnd.passes() != compactions
        && state.cleanEnd.lastPassMs() - compactedSinceMs >= retentionMs;
  }

  /** Finds the batches that follow the copy's end, on the thread that owns the log. */
  public Step read(long copyEndOffset, int maxBytes) throws IOException {
    try {
      LogRead read = log.read(nextOffset(copyEndOffset), maxBytes, true, log.logEndOffset());
      return new Step(read, new BatchRules(LeaderEpochs.of(state.epochs.starts()), startOffset));
    } catch (OffsetOutOfRange e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Gives a complete copy the leader epochs, including those that end below the log start. */
  public void finish(PartitionLog copy) {
    copy.state().epochs = LeaderEpochs.of(state.epochs.startsBelow(state.logEndOffset));
    copy.state().epochs.markChanged();
  }

  /** Batches of the source. It holds a file until it is appended. */
  public static final class Step {
    private final LogRead read;
    private final BatchRules rules;

    private Step(LogRead read, BatchRules rules) {
      this.read = read;
      this.rules = rules;
    }

    public boolean isEmpty() {
      return read.isEmpty();
    }

    /** Whether the source had nothing more when it was read. */
    public boolean isLast() {
      return read.isEmpty() || read.nextOffset() >= read.logEndOffset();
    }

    /** Rejects damaged batches, since the scrubber would patch only the source. */
    public void appendTo(PartitionLog copy) throws IOException {
      ByteBuffer batches = read.copyAndRelease(Integer.MAX_VALUE);
      String fault = rules.faultIn(batches, copy.logEndOffset(), read.nextOffset());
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
        copy.appendReplicated(batches);
      } catch (RefusedAppend e) {
        throw new IOException("The copy of " + copy.id() + " was rejected: " + e.getMessage(), e);
      }
    }
  }
}
