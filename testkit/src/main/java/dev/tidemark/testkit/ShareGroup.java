package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;

/**
 * Configures and inspects a share group, and ends its locks. Thread-safe.
 *
 * <pre>{@code
 * ShareGroup workers = cluster.shareGroup("workers");
 * workers.configure("share.auto.offset.reset", "earliest");
 * // ... a worker polls a record
 * workers.expireLocks(); // the next poll of any worker gets it again
 * cluster.kill(workers.coordinator("jobs", 0));
 * }</pre>
 */
public final class ShareGroup {
  private final TidemarkCluster cluster;
  private final ClusterNodes nodes;
  private final ClusterView view;
  private final String groupId;

  ShareGroup(TidemarkCluster cluster, ClusterNodes nodes, ClusterView view, String groupId) {
    this.cluster = cluster;
    this.nodes = nodes;
    this.view = view;
    this.groupId = groupId;
  }

  /**
   * Sets a group config, such as {@code share.delivery.count.limit}, and waits until all running
   * brokers have it.
   *
   * @throws IllegalArgumentException if the key or value is invalid
   */
  public ShareGroup configure(String key, String value) {
    cluster.run(() -> nodes.any().alterGroupConfig(groupId, key, value));
    for (Member broker : nodes.brokers()) {
      Boolean _ =
          cluster.waitFor(
              () ->
                  cluster.call(() -> {
                    EngineNode node = broker.awake();
                    return node == null || node.hasGroupConfig(groupId, key, value);
                  }),
              has -> has,
              key + " on broker " + broker.id());
    }
    return this;
  }

  /**
   * Ends all of the group's locks as if they had timed out. Each record is delivered again, but at
   * its delivery limit only after a pause, or it becomes a dead letter. Its holder can no longer
   * acknowledge it.
   */
  public void expireLocks() {
    cluster.run(() -> {
      for (Member broker : nodes.brokers()) {
        EngineNode node = broker.awake();
        if (node != null) {
          node.expireShareLocks(groupId);
        }
      }
    });
  }

  /**
   * Waits for the share coordinator that stores the group's progress in a partition; returns its
   * broker id.
   */
  public int coordinator(String topic, int partition) {
    PartitionState _ = cluster.state(topic, partition); // rejects an unknown partition
    return cluster.waitFor(
        () -> cluster.call(() -> nodes.any().shareCoordinator(groupId, topic, partition)),
        id -> nodes.brokers().stream().anyMatch(broker -> broker.id() == id && broker.isRunning()),
        "the share coordinator of group " + groupId);
  }

  /**
   * Waits until the group has started in a partition; returns how many of its offsets are not
   * finished.
   */
  public long lag(String topic, int partition) {
    PartitionState _ = cluster.state(topic, partition); // rejects an unknown partition
    return cluster.waitFor(
        () ->
            cluster.call(() -> {
              int coordinator = view.findCoordinator(groupId);
              return coordinator == PartitionState.NOBODY
                  ? -1
                  : cluster.node(coordinator).shareLag(groupId, topic, partition);
            }),
        lag -> lag >= 0,
        "the lag of share group " + groupId,
        none -> "no member has fetched from the partition, or a coordinator is down");
  }
}
