package dev.tidemark.testkit;

import java.util.ArrayList;
import java.util.List;

/** Elects a partition leader for a test. */
final class Election {
  private final TidemarkCluster cluster;
  private final ClusterNodes nodes;
  private final String topic;
  private final int partition;

  Election(TidemarkCluster cluster, ClusterNodes nodes, String topic, int partition) {
    this.cluster = cluster;
    this.nodes = nodes;
    this.topic = topic;
    this.partition = partition;
  }

  /**
   * Runs a clean election. Only a preferred leader can be elected on demand, so the broker is made
   * preferred first.
   */
  void elect(int broker) {
    PartitionState state = cluster.state(topic, partition);
    if (!state.assigned().contains(broker)) {
      throw new IllegalArgumentException(
          "broker %d has no replica of %s-%d; its replicas are on %s"
              .formatted(broker, topic, partition, state.assigned()));
    }
    List<Integer> order = new ArrayList<>(List.of(broker));
    state.assigned().stream().filter(other -> other != broker).forEach(order::add);
    cluster.run(() -> {
      nodes.any().reorderReplicas(topic, partition, order);
      nodes.any().elect(topic, partition, false);
    });
    PartitionState _ = cluster.await(topic, partition, current -> current.leader() == broker);
  }

  /** Runs an unclean election, once the controller has removed the last leader. */
  int electUnclean(ClusterView view) {
    PartitionState state = cluster.state(topic, partition);
    if (state.hasLeader()) {
      throw new IllegalStateException(
          "broker %d leads %s-%d; an unclean election is for partitions without a leader, so kill it first"
              .formatted(state.leader(), topic, partition));
    }
    int _ =
        cluster.waitFor(
            () -> cluster.call(() -> view.electedLeader(topic, partition)),
            leader -> leader == PartitionState.NOBODY,
            "the elected leader of " + topic + "-" + partition);
    cluster.run(() -> nodes.any().elect(topic, partition, true));
    return cluster.awaitLeader(topic, partition);
  }
}
