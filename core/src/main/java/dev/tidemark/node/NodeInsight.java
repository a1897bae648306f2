package dev.tidemark.node;

import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.transaction.TransactionCoordinator;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows, for checks that look at several nodes at one moment. Nothing is changed by it.
 * To be asked while neither shard of the node runs an event, which only a simulator can tell; or on
 * the data shard, for all but {@link #committed}.
 */
public final class NodeInsight {
  private final Partitions partitions;
  private final DataShard data;
  private final Supplier<MetadataImage> committed;
  private final Supplier<NodeMetrics> metrics;

  NodeInsight(DataShard data, Supplier<MetadataImage> committed, Supplier<NodeMetrics> metrics) {
    this.metrics = metrics;
    this.partitions = data.partitions();
    this.data = data;
    this.committed = committed;
  }

  /** All replicas whose logs are open here, by topic name and partition. */
  public void forEachReplica(Consumer<HostedReplica> action) {
    partitions.lookAtEachReplica(action);
  }

  /** Its role in a partition; null if it has none. */
  public @Nullable PartitionReplica replica(String topic, int partition) {
    return partitions.role(topic, partition);
  }

  /** Whether the lease lets it answer as a leader now. */
  public boolean mayServe() {
    return partitions.mayServe();
  }

  /** The metadata that its data shard acts upon. */
  public MetadataImage applied() {
    return data.view().image();
  }

  /** The metadata as of the last batch that this node's control shard knows to be committed. */
  public MetadataImage committed() {
    return committed.get();
  }

  /** What it tells those who watch it, once it is ready. */
  public NodeMetrics metrics() {
    return metrics.get();
  }

  /** Its transaction coordinator, once it is ready. */
  public TransactionCoordinator transactions() {
    return data.transactions();
  }

  /** How often periodic work has looked at a partition. */
  public long maintenanceVisits() {
    return data.maintenanceVisits();
  }
}
