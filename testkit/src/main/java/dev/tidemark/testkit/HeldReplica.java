package dev.tidemark.testkit;

/** Holds replication of a single partition on one follower. */
final class HeldReplica {
  private final TidemarkCluster cluster;
  private final int follower;
  private final String topic;
  private final int partition;

  /** Rejects a broker that has no replica of the partition, or leads it. */
  HeldReplica(TidemarkCluster cluster, int follower, String topic, int partition) {
    this.cluster = cluster;
    this.follower = follower;
    this.topic = topic;
    this.partition = partition;
    PartitionState state = cluster.state(topic, partition);
    if (state.leader() == follower) {
      throw new IllegalArgumentException(
          "broker %d is the leader of %s-%d, not a follower; its followers are %s"
              .formatted(follower, topic, partition, state.followers()));
    }
    ReplicaState _ = state.replica(follower);
  }

  void hold(boolean holds) {
    cluster.run(() -> require(cluster.node(follower).holdPartition(topic, partition, holds)));
  }

  PartitionState step() {
    long before = logEndOffset(cluster.state(topic, partition));
    cluster.run(() -> require(cluster.node(follower).stepPartition(topic, partition)));
    return cluster.await(topic, partition, state -> logEndOffset(state) > before);
  }

  private long logEndOffset(PartitionState state) {
    return state.replica(follower).logEndOffset();
  }

  private void require(boolean held) {
    if (!held) {
      throw new IllegalStateException(
          "broker %d is not held for %s-%d; hold(%d, \"%s\", %d) holds it"
              .formatted(follower, topic, partition, follower, topic, partition));
    }
  }
}
