package dev.tidemark.log;

import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.EpochStart;
import java.util.List;

/** A log's leader epochs. */
public final class LogEpochs {
  private final LogState state;

  LogEpochs(PartitionLog log) {
    this.state = log.state();
  }

  /** The latest leader epoch, or -1. */
  public int latestEpoch() {
    return state.epochs().latest();
  }

  /** The end offset of a leader epoch; see {@link EpochEnd}. */
  public EpochEnd endOffsetForEpoch(int epoch) {
    return state.epochs().endOffsetFor(epoch, state.logStartOffset(), state.logEndOffset());
  }

  /**
   * Like {@link #endOffsetForEpoch}, but the result may be below the log start offset, for a
   * follower that still has older records. It is too high for an epoch that has been dropped from
   * the cache.
   */
  public EpochEnd trueEndOffsetForEpoch(int epoch) {
    return state.epochs().trueEndOffsetFor(epoch, state.logEndOffset());
  }

  /** The leader epoch of the record at {@code offset}, or -1 if unknown. */
  public int epochForOffset(long offset) {
    return state.epochs().epochForOffset(offset);
  }

  /** The leader epochs from the log start offset on, ascending. */
  public List<EpochStart> epochStarts() {
    return state.epochs().startsFrom(state.logStartOffset());
  }

  /**
   * Records after an election that {@code epoch} starts at the log end offset, even if no record
   * follows (KAFKA-7415). The entry is written with the flush of the epoch's first records.
   */
  public void assignEpochStart(int epoch) {
    state.epochs().assignAtEnd(epoch, state.logEndOffset());
  }

  /** Undoes {@link #assignEpochStart} if no record has followed. */
  public void removeEmptyEpoch() {
    state.epochs().truncateFromEnd(state.logEndOffset());
  }
}
