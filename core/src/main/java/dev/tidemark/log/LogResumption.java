package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import java.util.List;

/** Restores a log's state from a {@link LogSummary}, without reading its files. */
final class LogResumption {
  private LogResumption() {}

  /**
 * Builds the state.
 *
 * @param cleanStop true if the whole log was synced
 * @throws CorruptLog if the summary is inconsistent
 */
  static LogState resume(
      LogId id,
      Directory folder,
      LogSettings settings,
      LogSummary left,
      boolean cleanStop,
      Clock clock)
      throws CorruptLog {
    LogState state = new LogState(id, folder, settings, clock);
    long nowMs = clock.wallMs();
    for (SegmentSummary segment : left.segments) {
      state.segments.add(Segment.resumed(folder, segment, nowMs));
    }
    state.logStartOffset = left.logStartOffset;
    state.logEndOffset = left.logEndOffset;
    state.epochs = LeaderEpochs.of(left.epochs);
    for (long snapshot : left.snapshots) {
      state.snapshots.found(snapshot);
    }
    restoreProducers(state, left);
    if (cleanStop) {
      state.flushes.startAt(left.logEndOffset);
    } else {
      state.flushes.startAt(left.syncedEndOffset, left.recoveryPoint);
      markUnsynced(state, left);
    }
    state.changed = !cleanStop;
    return state;
  }

  private static void restoreProducers(LogState state, LogSummary left) throws CorruptLog {
    if (left.producers.length == 0) {
      return;
    }
    List<ProducerWindow> windows = ProducerSnapshot.parse(left.producers);
    if (windows == null) {
      throw new CorruptLog("The checkpointed producer state of " + state.id + " is damaged");
    }
    windows.forEach(state.producers::restore);
    state.producers.expire(state.clock.wallMs(), state.settings.producerIdExpirationMs());
  }

  /** Schedules a sync of the segments that the previous process had not synced, and of the epoch file. */
  private static void markUnsynced(LogState state, LogSummary left) {
    for (int i = 0; i < state.segments.count(); i++) {
      if (state.segments.endOffset(i, left.logEndOffset) > left.syncedEndOffset) {
        state.segments.get(i).markDirty();
        state.unsynced.noteNamesChanged();
        state.epochs.markChanged();
      }
    }
  }
}
