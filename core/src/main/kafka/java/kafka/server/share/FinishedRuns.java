package kafka.server.share;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.server.share.fetch.InFlightBatch;
import org.apache.kafka.server.share.fetch.InFlightState;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.jspecify.annotations.NullMarked;

/**
 * One pass that folds each run of finished offsets in flight into a single archived batch. A window
 * then takes memory and storage for its unfinished records only, however long it is. Those keep
 * their state objects, to which locks and pending writes refer.
 */
@NullMarked
final class FinishedRuns {
  /** The highest stored count, so that the share coordinator replaces all states in a run. */
  private static final short FOLDED_COUNT = 999;

  private final NavigableMap<Long, InFlightBatch> batches;
  private final List<PersisterStateBatch> changes = new ArrayList<>();
  private final TreeMap<Long, InFlightState> unfinished = new TreeMap<>();
  private long runStart = -1;
  private long runEndExclusive;
  private boolean isRunChanged;
  private long gapOffsets;

  /**
   * Folds the batches that end below {@code endOffsetExclusive}. The gaps between them must have no
   * records.
   */
  FinishedRuns(
      NavigableMap<Long, InFlightBatch> batches, long startOffset, long endOffsetExclusive) {
    this.batches = batches;
    long next = Long.MAX_VALUE;
    for (InFlightBatch batch : List.copyOf(batches.values())) {
      if (batch.lastOffset() >= endOffsetExclusive) {
        break;
      }
      if (next < batch.firstOffset()) {
        gapOffsets += batch.firstOffset() - next;
        addToRun(next, batch.firstOffset(), true);
      }
      fold(batch, startOffset);
      next = Math.max(startOffset, batch.lastOffset() + 1);
    }
    endRun();
  }

  /** The runs that are new or have grown. */
  List<PersisterStateBatch> changes() {
    return changes;
  }

  /** How many offsets in the runs had no state before. */
  long gapOffsets() {
    return gapOffsets;
  }

  private void fold(InFlightBatch batch, long startOffset) {
    if (batch.offsetState() != null) {
      batches.remove(batch.firstOffset());
      batch.offsetState().tailMap(startOffset).forEach(this::fold);
      endUnfinished();
    } else if (ShardSharePartition.isFinished(
        batch.batchState(), batch.batchHasOngoingStateTransition())) {
      batches.remove(batch.firstOffset());
      addToRun(
          batch.firstOffset(), batch.lastOffset() + 1, batch.batchDeliveryCount() != FOLDED_COUNT);
    } else {
      endRun();
    }
  }

  private void fold(long offset, InFlightState state) {
    if (ShardSharePartition.isFinished(state.state(), state.hasOngoingStateTransition())) {
      endUnfinished();
      addToRun(offset, offset + 1, true);
    } else {
      endRun();
      unfinished.put(offset, state);
    }
  }

  private void addToRun(long fromOffset, long toOffsetExclusive, boolean isNew) {
    isRunChanged = isNew || runStart >= 0;
    runStart = runStart < 0 ? fromOffset : runStart;
    runEndExclusive = toOffsetExclusive;
  }

  private void endRun() {
    if (runStart >= 0) {
      batches.put(runStart, archived(runStart, runEndExclusive - 1));
      if (isRunChanged) {
        changes.add(
            new PersisterStateBatch(
                runStart, runEndExclusive - 1, RecordState.ARCHIVED.id(), FOLDED_COUNT));
      }
      runStart = -1;
    }
  }

  private void endUnfinished() {
    if (!unfinished.isEmpty()) {
      InFlightBatch batch = archived(unfinished.firstKey(), unfinished.lastKey());
      batch.maybeInitializeOffsetStateUpdate();
      batch.offsetState().putAll(unfinished);
      batches.put(batch.firstOffset(), batch);
      unfinished.clear();
    }
  }

  /** A batch needs a timer and metrics only to split a lock, which this one never has. */
  private static InFlightBatch archived(long firstOffset, long lastOffset) {
    return new InFlightBatch(
        null,
        null,
        InFlightState.EMPTY_MEMBER_ID,
        firstOffset,
        lastOffset,
        RecordState.ARCHIVED,
        FOLDED_COUNT,
        null,
        null,
        null);
  }
}
