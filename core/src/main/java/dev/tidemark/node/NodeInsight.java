package dev.tidemark.node;

import dev.tidemark.compare.ReplicaDifference;
import dev.tidemark.log.LogId;
import dev.tidemark.monitor.ReplicationMonitor;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows, for checks that look at several nodes at one moment. Nothing is changed by it.
 * To be asked while no shard of the node runs an event, which only a simulator can tell. On shard
 * 0, {@link #applied()} may be asked; with one data shard, all but {@link #committed}.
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

  /** All replicas whose logs are open here, by shard, topic name and partition. */
  public void forEachReplica(Consumer<HostedReplica> action) {
    for (DataShard shard : data.all()) {
      shard.partitions().lookAtEachReplica(action);
    }
  }

  /** The same for the shard whose event calls this. */
  public void forEachReplicaOfCurrentShard(Consumer<HostedReplica> action) {
    data.all().stream()
        .filter(shard -> shard.shard().isCurrent())
        .forEach(shard -> shard.partitions().lookAtEachReplica(action));
  }

  /** Its role in a partition; null if it has none. */
  public @Nullable PartitionReplica replica(String topic, int partition) {
    return data.all().isEmpty()
        ? null
        : owner(topic, partition).partitions().role(topic, partition);
  }

  private DataShard owner(String topic, int partition) {
    List<DataShard> all = data.all();
    return all.get(all.get(0).shards().placement().ownerOf(topic, partition));
  }

  /** Whether the lease lets it answer as a leader now. */
  public boolean mayServe() {
    return data.all().isEmpty() || data.all().get(0).partitions().mayServe();
  }

  /** The metadata that shard 0 acts upon. */
  public MetadataImage applied() {
    return data.view().image();
  }

  /** The metadata that the shard of an open replica acts upon. */
  public MetadataImage applied(LogId id) {
    return owner(id.topic(), id.partition()).view().image();
  }

  /** The metadata as of the last batch that this node's control shard knows to be committed. */
  public MetadataImage committed() {
    return committed.get();
  }

  /** The source of per-partition measurements, once it is ready. */
  public ReplicationMonitor replication() {
    return data.services().monitor();
  }

  /** The metrics of shard 0, once it is ready. */
  public NodeMetrics metrics() {
    return metrics.get();
  }

  /** Its transaction coordinator, once it is ready. */
  public TransactionCoordinator transactions() {
    return data.services().transactions().coordinator();
  }

  /** What its leaders have found by comparing replicas. */
  public List<ReplicaDifference> differences() {
    return data.all().stream()
        .filter(DataShard::isWired)
        .flatMap(shard -> shard.storage().comparer().differences().stream())
        .toList();
  }

  /** How many bytes comparisons have read here. */
  public long comparedBytes() {
    return data.all().stream().mapToLong(shard -> shard.storage().comparer().bytesRead()).sum();
  }

  /** How often periodic work has looked at a partition. */
  public long maintenanceVisits() {
    return data.all().stream().mapToLong(shard -> shard.storage().maintenanceVisits()).sum();
  }
}
