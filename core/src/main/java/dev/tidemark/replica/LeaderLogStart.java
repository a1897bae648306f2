package dev.tidemark.replica;

import dev.tidemark.replica.isr.FollowerFetch;

/**
 * Persists a leader's log start offset and propagates it to the followers (KIP-107). Owned by the
 * shard.
 */
final class LeaderLogStart {
  private final PartitionReplica leader;
  private final IsrState isrState;
  private final DurableLogStart durable = new DurableLogStart();

  LeaderLogStart(PartitionReplica leader, IsrState isrState) {
    this.leader = leader;
    this.isrState = isrState;
  }

  /** Requires followers to report the current log start offset, and prompts them to do so soon. */
  void requireOfFollowers() {
    isrState.requireLogStart(leader.log().logStartOffset());
    for (int replica : isrState.committed()) {
      if (replica != leader.context().brokerId()) {
        leader
            .context()
            .contacts()
            .expectUpdate(replica, leader.log().id(), leader.context().clock().monotonicMs());
      }
    }
  }

  /** Records were deleted; {@code onProgress} runs whenever the low watermark may have moved. */
  void onDeleted(Runnable onProgress) {
    durable.persist(leader.log(), leader.context().checkpoints(), onProgress);
    if (leader.log().logStartOffset() > isrState.requiredLogStart()) {
      requireOfFollowers();
      onProgress.run();
    }
  }

  void onFetch(FollowerFetch fetch, long nowMs) {
    if (fetch.logStartOffset() < isrState.requiredLogStart()) {
      leader.context().contacts().expectUpdate(fetch.replicaId(), leader.log().id(), nowMs);
    } else {
      leader.context().contacts().onUpdate(fetch.replicaId(), leader.log().id());
    }
  }

  long lowWatermark(boolean underMinIsr) {
    return isrState.minLogStartOffset(durable.offset(), underMinIsr);
  }
}
