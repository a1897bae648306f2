package dev.tidemark.replica.losttail;

import dev.tidemark.log.common.RemovedTail;

/**
 * A lost tail: the records that a truncation removed.
 *
 * @param leaderEpoch the epoch of the leader that made this replica truncate
 * @param atMs the wall-clock time of the truncation
 * @param removed a summary of the removed records
 * @param file the file in the partition directory that holds the removed batches, up to a size
 *     limit; it does not exist if {@link RemovedTail#keptBytes} is 0
 */
public record LostTail(int leaderEpoch, long atMs, RemovedTail removed, String file) {
  /** A name that is unique within the partition. */
  public String name() {
    return removed.firstOffset() + "-" + leaderEpoch;
  }

  /** This tail as an entry in the lost tail list of the broker that truncated it. */
  public LostTailEntry entry(String topic, int partition, int brokerId) {
    return new LostTailEntry(
        topic,
        partition,
        name(),
        LostTailEntry.State.EXACT,
        brokerId,
        removed.firstEpoch(),
        removed.lastEpoch(),
        leaderEpoch,
        removed.firstOffset(),
        removed.lastOffset() + 1,
        removed.records(),
        removed.recordsBelowHighWatermark(),
        removed.bytes(),
        removed.keptBytes(),
        -1,
        atMs);
  }

  boolean hasCommittedRecords() {
    return removed.recordsBelowHighWatermark() > 0;
  }

  boolean hasSameRecords(LostTail other) {
    return removed.firstOffset() == other.removed.firstOffset()
        && removed.lastOffset() == other.removed.lastOffset()
        && removed.firstEpoch() == other.removed.firstEpoch()
        && removed.lastEpoch() == other.removed.lastEpoch();
  }

  LostTail withoutFile() {
    RemovedTail none =
        new RemovedTail(
            removed.firstOffset(),
            removed.lastOffset(),
            removed.firstEpoch(),
            removed.lastEpoch(),
            removed.records(),
            removed.recordsBelowHighWatermark(),
            removed.bytes(),
            0);
    return new LostTail(leaderEpoch, atMs, none, file);
  }
}
