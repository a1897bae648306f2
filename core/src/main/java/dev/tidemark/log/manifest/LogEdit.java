package dev.tidemark.log.manifest;

import java.util.List;

/** The changes to a {@link ReplicaManifest}, each a pure function. */
public sealed interface LogEdit {
  ReplicaManifest applyTo(ReplicaManifest old);

  /** Completes a rebuilt manifest with the worst that its log allows. */
  record Open(long logEndOffset, boolean isCompacted, long nowMs) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      if (!old.isRebuilt()) {
        return old;
      }
      long unknownBelow = isCompacted ? logEndOffset : old.compaction().unmarkedBelow();
      ReplicaManifest opened =
          old.withRebuilt(false)
              .withPasses(PassTimes.startingWith(old.compaction(), nowMs))
              .withCompaction(old.compaction().withUnmarked(unknownBelow))
              .withPurged(
                  old.purged().equals(PurgeMark.UNKNOWN)
                      ? new PurgeMark(unknownBelow, 0)
                      : old.purged());
      return opened.equals(ReplicaManifest.EMPTY) ? ReplicaManifest.EMPTY : opened; // saves heap
    }
  }

  /** A lower offset must be durable before the next append, which the old one would hide. */
  record SetStart(long offset) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withStart(offset);
    }
  }

  /** The log has failed or lost records. Must be durable before recovery hides that. */
  record ExpectEnd(long offset) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withExpectedEnd(Math.max(old.expectedEndOffset(), offset));
    }
  }

  /** Nobody relies on records that the log lacks. Losing this edit costs a needless withdrawal. */
  record Admit() implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withExpectedEnd(0);
    }
  }

  /** Producers were evicted. Losing this edit costs memory. */
  record Evict(long offset, int leaderEpoch) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withEvicted(new ReplicaManifest.Evicted(offset, leaderEpoch));
    }
  }

  /** Must be durable before a pass replaces a segment. */
  record RaiseMark(CompactionMark mark) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withCompaction(old.compaction().raisedTo(mark));
    }
  }

  /** The records that the mark was decided on are lost, so compaction starts over. */
  record DropMark(long logEndOffset) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      CompactionState state = old.compaction();
      return old.withPasses(PassTimes.NONE)
          .withCompaction(
              state
                  .withMark(CompactionMark.NONE)
                  .withUnmarked(Math.min(logEndOffset, state.mark().compactedBelow())));
    }
  }

  /** Must be durable before the segment without these tombstones or markers is swapped in. */
  record Purge(long removedEndOffset, long spentBelow, long nowMs) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withPurged(old.purged().afterRemoval(removedEndOffset, nowMs))
          .withCompaction(old.compaction().withSpent(spentBelow));
    }
  }

  /** A pass has ended, and its segments are durable. Losing this edit repeats the pass. */
  record FinishPass(long cleanBelow, long purgedBelow, long nowMs) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      CompactionState state =
          old.compaction()
              .withProgress(cleanBelow, Math.max(purgedBelow, old.compaction().purgedBelow()));
      return old.withCompaction(state)
          .withPasses(
              old.passes()
                  .with(new PassTimes.Pass(state.cleanBelow(), nowMs), state.purgedBelow()));
    }
  }

  /** The replica loses its vote on these records, and regains it on all others. */
  record SetCopied(ReplicaManifest.Copied copied) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withCopied(copied);
    }
  }

  /** An empty log starts to copy another. */
  record StartCopy(CompactionState source, long nowMs) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withCompaction(source).withPasses(PassTimes.startingWith(source, nowMs));
    }
  }

  /** Must be durable before the log takes compacted batches from that source. */
  record ContinueCopy(CompactionState source, long offset) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      CompactionState state = old.compaction().continuedAt(source, offset);
      return state.equals(old.compaction())
          ? old
          : old.withCompaction(state).withPasses(old.passes().limitedTo(state.cleanBelow()));
    }
  }

  /** Must be durable before the log takes batches from below the mark's end. */
  record AdoptPurge(PurgeMark mark) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withPurged(mark);
    }
  }

  /** Losing this edit leaves the times to the segments' files. */
  record SetArrivals(List<Arrival> arrivals) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      return old.withArrivals(arrivals);
    }
  }

  /** A copy in another log directory is complete. It is as clean as its source was at the start. */
  record FinishMove(ReplicaManifest source, CompactionState atStart) implements LogEdit {
    @Override
    public ReplicaManifest applyTo(ReplicaManifest old) {
      CompactionState state = source.compaction();
      return source
          .withExpectedEnd(0)
          .withCompaction(
              state.withProgress(
                  Math.min(state.cleanBelow(), atStart.cleanBelow()),
                  Math.min(state.purgedBelow(), atStart.purgedBelow())));
    }
  }
}
