package dev.tidemark.replica;

import dev.tidemark.log.PartitionLog;

/**
 * Persists a leader's log start offset and propagates it to the followers (KIP-107). Owned by the
 * shard.
 */
final class LeaderLogStart {
  private final PartitionLog log;
  private final IsrState isrState;
  private final ReplicaContext context;
  private final DurableLogStart durable = new DurableLogStart();

  LeaderLogStart(PartitionLog log, IsrState isrState, ReplicaContext context) {
    this.log = log;
    this.isrState = isrState;
    this.context = context;
  }

  /** Requires followers to report the current log start offset, and prompts them to do so soon. */
  void requireOfFollowers() {
    isrState.requireLogStart(log.logStartOffset());
    for (int replica : isrState.committed()) {
      if (replica != context.brokerId()) {
        context.contacts().expectUpdate(replica, log.id(), context.clock().monotonicMs());
      }
    }
  }

  /** Records were deleted; {@code onProgress} runs whenever the low watermark may have moved. */
  void onDeleted(Runnable onProgress) {
    durable.persist(log, context.checkpoints(), onProgress);
    if (log.logStartOffset() > isrState.requiredLogStart()) {
      requireOfFollowers();
      onProgress.run();
    }
  }

  void onFetch(FollowerFetch fetch, long nowMs) {
    if (fetch.logStartOffset() < isrState.requiredLogStart()) {
      context.contacts().expectUpdate(fetch.replicaId(), log.id(), nowMs);
    } else {
      context.contacts().onUpdate(fetch.replicaId(), log.id());
    }
  }

  long lowWatermark(boolean underMinIsr) {
    return isrState.minLogStartOffset(durable.offset(), underMinIsr);
  }
}
