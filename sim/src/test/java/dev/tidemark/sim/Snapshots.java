package dev.tidemark.sim;

import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import java.util.ArrayList;
import java.util.List;

final class Snapshots {
  private Snapshots() {}

  /** Takes a snapshot on the broker's shards, which advances virtual time by a few microseconds. */
  static ReplicationSnapshot of(SimulatedCluster cluster, int broker) {
    ClusterNode node = cluster.node(broker);
    List<ReplicationSnapshot> taken = new ArrayList<>();
    node.onDataShard(() -> node.insight().replication().snapshot(SnapshotQuery.ALL, taken::add));
    cluster.await("a snapshot", () -> !taken.isEmpty());
    return taken.get(0);
  }
}
