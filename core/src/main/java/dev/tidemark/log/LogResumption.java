package dev.tidemark.log;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.producer.ProducerSnapshot;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentSummary;
import java.util.List;

/** Restores a log's state from a {@link LogSummary}, without reading its files. */
final class LogResumption {
  private LogResumption() {}

  /**
   * Builds the state.
   *
   * @param cleanShutdown true if the whole log was synced
   * @throws CorruptLogException if the summary is inconsistent
   */
  static LogState resume(
      LogId id,
      Directory dir,
      LogConfig config,
      LogSummary summary,
      boolean cleanShutdown,
      Clock clock)
      throws CorruptLogException {
    LogState state = new LogState(id, dir, config, clock);
    long nowMs = clock.wallMs();
    for (SegmentSummary segment : summary.segments) {
      state.loadSegment(Segment.resumed(state.dir, segment, nowMs));
    }
    state.transitionToResumed(summary, cleanShutdown);
    for (long snapshot : summary.snapshots) {
      state.snapshots.register(snapshot);
    }
    restoreProducers(state, summary);
    if (cleanShutdown) {
      state.flushes.startAt(summary.logEndOffset);
    } else {
      state.flushes.startAt(summary.syncedEndOffset, summary.recoveryPoint);
      markUnsynced(state, summary);
    }
    return state;
  }

  private static void restoreProducers(LogState state, LogSummary summary)
      throws CorruptLogException {
    if (summary.producers.length == 0) {
      return;
    }
    List<ProducerWindow> windows = ProducerSnapshot.parse(summary.producers);
    if (windows == null) {
      throw new CorruptLogException(
          "The checkpointed producer state of " + state.id + " is damaged");
    }
    windows.forEach(state.producers::restore);
    state.producers.expire(state.clock.expiryMs(), state.config().producerIdExpirationMs());
  }

  /**
   * Schedules a sync of the segments that the previous process had not synced, and of the epoch
   * file.
   */
  private static void markUnsynced(LogState state, LogSummary summary) {
    for (int i = 0; i < state.segments.count(); i++) {
      boolean isRolled = i < state.segments.count() - 1;
      // Only the recovery point shows that a rolled segment's indexes are synced too.
      long synced = isRolled ? summary.recoveryPoint : summary.syncedEndOffset;
      if (state.segments.endOffset(i, summary.logEndOffset) > synced) {
        state.segments.get(i).markDirty();
        state.unsynced.markNamesChanged();
        state.epochs().markChanged();
        if (isRolled) {
          state.segments.get(i).markSealed();
          state.flushes.onSealed();
        }
      }
    }
  }
}
