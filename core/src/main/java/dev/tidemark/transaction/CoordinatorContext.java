package dev.tidemark.transaction;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.LeaderProofs;

/** The state and services shared by all partitions of one broker's transaction coordinator. */
record CoordinatorContext(
    TransactionConfig config,
    Shard shard,
    MetadataView view,
    ProducerIds producerIds,
    MarkerSender markers,
    TransactionHeapUsage heap,
    LeaderProofs proofs) {
  /** The clock of timeouts and timestamps, which a test may advance. */
  Clock clock() {
    return shard.inApplicationTime().clock();
  }

  boolean writesFlexibleRecords() {
    return ClusterFeatures.transactionVersion(view.image()) >= 1;
  }

  boolean bumpsEpochs() {
    return ClusterFeatures.transactionVersion(view.image()) >= 2;
  }
}
