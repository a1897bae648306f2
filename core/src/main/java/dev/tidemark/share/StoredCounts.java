package dev.tidemark.share;

import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PartitionAllData;
import org.apache.kafka.server.share.persister.PartitionFactory;
import org.apache.kafka.server.share.persister.PersisterStateBatch;

/**
 * Converts delivery counts to and from their stored form. Of two states of a record, the share
 * coordinator keeps the one with the higher count. A load in the same leader epoch fences no write
 * in flight, which may have a higher count than the load has read. So the stored count also ranks
 * the state, and such a write cannot undo an accept or a reject, or drop a dead letter.
 */
final class StoredCounts {
  /** Above every delivery count limit. A record that outlives it is stored with a count below. */
  private static final int RANK_STEP = 1_000;

  private StoredCounts() {}

  static PersisterStateBatch toStored(PersisterStateBatch batch) {
    int rank =
        switch (RecordState.forId(batch.deliveryState())) {
          case AVAILABLE, ACQUIRED -> 0;
          case ACKNOWLEDGED -> 1;
          case ARCHIVING -> 2;
          case ARCHIVED -> 3;
        };
    return withCount(batch, rank * RANK_STEP + Math.min(batch.deliveryCount(), RANK_STEP - 1));
  }

  static PartitionAllData fromStored(PartitionAllData stored) {
    return PartitionFactory.newPartitionAllData(
        stored.partition(),
        stored.stateEpoch(),
        stored.startOffset(),
        stored.errorCode(),
        stored.errorMessage(),
        stored.stateBatches().stream()
            .map(batch -> withCount(batch, batch.deliveryCount() % RANK_STEP))
            .toList());
  }

  private static PersisterStateBatch withCount(PersisterStateBatch batch, int count) {
    return new PersisterStateBatch(
        batch.firstOffset(), batch.lastOffset(), batch.deliveryState(), (short) count);
  }
}
