package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.UnsyncedFiles;
import dev.tidemark.log.producer.ProducerSnapshot;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.log.segment.TxnIndexSums;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One roll, in three steps: the shard seals the active segment, any thread writes the new files,
 * and the shard makes the new segment active. Nothing may be appended in between.
 */
final class SegmentRoll {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentRoll.class);

  private final LogState state;
  private final Directory dir;
  private final long sealedBaseOffset;
  private final @Nullable TxnIndexSums sealedTxnSums;
  private final boolean isFirstRoll;
  private final boolean followsGap;
  private final byte @Nullable [] snapshot;
  private final Segment next;

  /** What waits for a roll in the background. Owned by the shard. */
  final List<Runnable> waiters = new ArrayList<>(1);

  private boolean hasStarted;
  private boolean isWritten;
  private @Nullable IOException failure;

  /** Seals the active segment. */
  SegmentRoll(LogState state, long baseOffset) throws IOException {
    Segment active = state.segments.active();
    state.markChanged();
    active.seal();
    this.state = state;
    this.dir = state.dir;
    this.sealedBaseOffset = active.baseOffset();
    this.sealedTxnSums = active.txnSums();
    this.isFirstRoll = state.segments.count() == 1;
    this.followsGap = active.endsBelow(baseOffset);
    this.snapshot =
        state.snapshots.has(baseOffset) ? null : ProducerSnapshot.toFile(state.producers);
    this.next = new Segment(dir, baseOffset, 0, state.clock.wallMs());
  }

  /** Writes the files, on any thread. A second caller waits for the first, and gets its result. */
  synchronized void writeFiles() throws IOException {
    if (!hasStarted) {
      hasStarted = true;
      try {
        writeEach();
        isWritten = true;
      } catch (IOException e) {
        failure = e;
      } finally {
        if (!isWritten) {
          next.closeNow();
        }
      }
    }
    if (!isWritten) {
      throw failure == null ? new IOException("The roll in " + dir.path() + " failed") : failure;
    }
  }

  /**
   * Waits for a write that has started, and prevents a later one. The files are then as after a
   * crash during the roll.
   */
  synchronized void discard() throws IOException {
    hasStarted = true;
    if (isWritten) {
      isWritten = false;
      next.closeNow();
    }
  }

  private void writeEach() throws IOException {
    TxnIndexChecksum.seal(dir, sealedBaseOffset, sealedTxnSums);
    if (snapshot != null) {
      new UnsyncedFiles(dir).replace(ProducerSnapshots.name(next.baseOffset()), snapshot);
    }
    if (isFirstRoll) {
      // Before the next segment exists, or the loss of this one would look like retention.
      SegmentMarkers.create(dir, SegmentMarkers.SEGMENT, sealedBaseOffset);
    }
    next.create();
    SegmentMarkers.onRolled(dir, next.baseOffset(), followsGap);
    next.createIndexes();
  }

  /** Makes the new segment active, after writing its files unless another thread has. */
  void finish() throws IOException {
    state.completeRoll(next, this::writeFilesAndListSnapshot);
    LOG.info(
        "[Log partition={}, dir={}] Rolled new log segment at offset {}",
        state.id,
        dir.path(),
        next.baseOffset());
  }

  private void writeFilesAndListSnapshot() throws IOException {
    writeFiles();
    if (snapshot != null) {
      state.snapshots.register(next.baseOffset());
      state.unsynced.markWritten(ProducerSnapshots.name(next.baseOffset()));
    }
  }
}
