package dev.tidemark.partition.request;

import dev.tidemark.freshness.ReadGates;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PageCache;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.RoleListener;
import dev.tidemark.replica.SingleReplica;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;

/** Single-replica partitions of the topic "events" on a fake shard. */
public final class LocalPartitions {
  public static final Uuid TOPIC = new Uuid(1, 2);

  final VirtualClock clock = new VirtualClock(1_000_000);
  public final FakeShard shard = new FakeShard(clock, 1);
  final PageCache cache = new PageCache();
  public final Partitions partitions = new Partitions(new MetadataView());

  public PartitionLeader open(int partition, int leaderEpoch) throws IOException {
    return open(partition, leaderEpoch, List.of(1));
  }

  /** The other replicas are out of sync. */
  PartitionLeader open(int partition, int leaderEpoch, List<Integer> replicas) throws IOException {
    return open(partition, new CommittedPartition(1, leaderEpoch, 0, replicas, List.of(1)));
  }

  PartitionLeader open(int partition, CommittedPartition state) throws IOException {
    LogId id = new LogId("events", partition, TOPIC);
    PartitionLog log =
        PartitionLog.open(
            id,
            cache.over(new VirtualDisk(1).root().directory(id.dirName())),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            clock);
    HostedReplica opened =
        new HostedReplica(
            log,
            0,
            SingleReplica.context(1, new HeldBackground(), new VirtualTimers(clock), clock),
            RoleListener.NONE);
    opened.apply(state, 1);
    partitions.host(opened);
    return Objects.requireNonNull(opened.leader());
  }

  public PartitionRouter router(ReplicaSelector selector) {
    ShardPartitions owned = owned(selector);
    return new PartitionRouter(new ShardCalls<>(List.of(shard), 0, i -> owned));
  }

  ShardPartitions owned(ReplicaSelector selector) {
    return new ShardPartitions(
        shard,
        partitions,
        selector,
        new ReadGates(
            new ReadGates.Config(1, 50, 500),
            shard,
            new MetadataView(),
            null,
            LeaderProofs.NOT_NEEDED,
            null),
        () -> {
          throw new AssertionError("These partitions have no followers");
        });
  }
}
