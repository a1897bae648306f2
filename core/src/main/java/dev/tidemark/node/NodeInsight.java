package dev.tidemark.node;

import dev.tidemark.link.MirrorStatus;
import dev.tidemark.log.common.LogId;
import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.monitor.ReplicationMonitor;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.tier.Tiers;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a node's state, for checks that inspect several nodes at one moment. Use it
 * only while none of the node's shards is running an event, which only a simulator can ensure.
 * There are two exceptions: shard 0 may always call {@link #applied()} and {@link #mayServe()}, and
 * if it is the only data shard it may call every method except {@link #committed}.
 */
public final class NodeInsight {
  private final DataShards data;
  private final Supplier<MetadataImage> committed;
  private final Supplier<NodeMetrics> metrics;

  NodeInsight(DataShards data, Supplier<MetadataImage> committed, Supplier<NodeMetrics> metrics) {
    this.metrics = metrics;
    this.data = data;
    this.committed = committed;
  }

  /** Visits all replicas with open logs, ordered by shard, topic name and partition. */
  public void forEachReplica(Consumer<HostedReplica> action) {
    for (DataShard shard : data.all()) {
      shard.partitions().visitReplicas(action);
    }
  }

  /** Like {@link #forEachReplica}, for the calling shard only. */
  public void forEachReplicaOfCurrentShard(Consumer<HostedReplica> action) {
    data.all().stream()
        .filter(shard -> shard.shard().isCurrent())
        .forEach(shard -> shard.partitions().visitReplicas(action));
  }

  /**
   * The node's role in a partition; null if it has none. Only a call on the partition's shard
   * creates a log that is still pending.
   */
  public @Nullable PartitionReplica replica(String topic, int partition) {
    if (data.all().isEmpty()) {
      return null;
    }
    DataShard owner = owner(topic, partition);
    return owner.shard().isCurrent() || owner.partitions().isCreated(topic, partition)
        ? owner.partitions().role(topic, partition)
        : null;
  }

  /** Null unless the node leads this partition of a mirror. */
  public @Nullable MirrorStatus mirror(String topic, int partition) {
    return replica(topic, partition) instanceof PartitionLeader leader
        ? owner(topic, partition).mirrors().status(leader)
        : null;
  }

  /** The tiered storage of the shard that owns the partition. */
  public Tiers tiers(String topic, int partition) {
    return owner(topic, partition).partitions().tiers();
  }

  private DataShard owner(String topic, int partition) {
    List<DataShard> all = data.all();
    return all.get(all.get(0).shards().placement().ownerOf(topic, partition));
  }

  /** Whether the lease allows the node to respond as a leader now. */
  public boolean mayServe() {
    return data.all().isEmpty() || data.all().get(0).partitions().mayServe();
  }

  /** The metadata that shard 0 has applied. */
  public MetadataImage applied() {
    return data.view().image();
  }

  /** The metadata applied by the shard that owns the given open replica. */
  public MetadataImage applied(LogId id) {
    return owner(id.topic(), id.partition()).view().image();
  }

  /** The committed metadata known to the control shard. */
  public MetadataImage committed() {
    return committed.get();
  }

  /** The source of per-partition measurements, once the node has started. */
  public ReplicationMonitor replication() {
    return data.services().monitor();
  }

  /** The metrics of shard 0, once the node has started. */
  public NodeMetrics metrics() {
    return metrics.get();
  }

  /** The transaction coordinator, once the node has started. */
  public TransactionCoordinator transactions() {
    return data.services().transactions().coordinator();
  }

  /** The differences that this node's leaders have found by comparing replicas. */
  public List<ReplicaDifference> differences() {
    return data.all().stream()
        .filter(DataShard::isWired)
        .flatMap(shard -> shard.storage().comparer().differences().stream())
        .toList();
  }

  /** What retention and compaction have left undone on this node. */
  public List<OverdueRemoval> overdueRemovals() {
    return data.all().stream()
        .filter(DataShard::isWired)
        .flatMap(shard -> shard.storage().overdue().all().stream())
        .toList();
  }

  /** The number of bytes that this node has read to compare replicas. */
  public long comparedBytes() {
    return data.all().stream().mapToLong(shard -> shard.storage().comparer().bytesRead()).sum();
  }

  /** How many times periodic work has visited a partition. */
  public long maintenanceVisits() {
    return data.all().stream().mapToLong(shard -> shard.storage().maintenanceVisits()).sum();
  }

  /**
   * Ends all locks of a share group as if they had timed out, and then runs {@code done}. For the
   * testkit, on shard 0.
   */
  public void expireShareLocks(String group, Runnable done) {
    data.all()
        .get(0)
        .shards()
        .<Boolean>gather(
            (shard, expired) -> {
              shard.sharePartitions().expireLocks(group);
              expired.accept(true);
            },
            all -> done.run(),
            ShardCalls::rethrow);
  }
}
