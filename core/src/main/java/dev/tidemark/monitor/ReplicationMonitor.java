package dev.tidemark.monitor;

import dev.tidemark.env.Shard;
import dev.tidemark.group.CommittedOffsets;
import dev.tidemark.group.GroupCoordination;
import dev.tidemark.group.GroupStatus;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.scrub.Scrubber;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Takes snapshots of a broker's replicas on request. Owned by the data shard. */
public final class ReplicationMonitor {
  /** Bounds a response, and the time for which it occupies the shard. */
  private static final int PAGE_SIZE = 1_000;

  private static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  private final int brokerId;
  private final Shard shard;
  private final Partitions partitions;
  private final GroupCoordination groups;
  private final ReplicationHistory history;
  private @Nullable Scrubber scrubber;

  public ReplicationMonitor(
      int brokerId, Shard shard, Partitions partitions, GroupCoordination groups) {
    this.brokerId = brokerId;
    this.shard = shard;
    this.partitions = partitions;
    this.groups = groups;
    this.history = new ReplicationHistory(brokerId, shard);
    partitions.traffic().reportTo(history);
  }

  /**
   * Records elections and ISR changes from now on; call it after old metadata has been replayed.
   */
  public void watch(MetadataView view, Scrubber newScrubber) {
    scrubber = newScrubber;
    view.addListener(history);
  }

  /** Reports the broker-wide counters and the commit latency. */
  public void visit(MetricVisitor visitor) {
    history.visit(visitor);
    if (scrubber != null) {
      scrubber.visit(visitor);
    }
  }

  /** Calls back on the shard with one page, which other threads may then read. */
  public void snapshot(SnapshotQuery query, Consumer<ReplicationSnapshot> callback) {

    if (query.groups()) {
      CommittedOffsets.list(groups, shard, listed -> callback.accept(page(query, listed)));
    } else {
      callback.accept(page(query, List.of()));
    }
  }

  /** Calls back with all pages joined; other events run between the pages. */
  public void snapshotAllPages(SnapshotQuery query, Consumer<ReplicationSnapshot> callback) {
    List<ReplicaStatus> all = new ArrayList<>();
    snapshot(
        query, first -> collect(query, first, all, () -> callback.accept(first.withReplicas(all))));
  }

  private void collect(
      SnapshotQuery query, ReplicationSnapshot page, List<ReplicaStatus> all, Runnable done) {
    all.addAll(page.replicas());
    if (page.hasMore()) {
      shard
          .timers()
          .schedule(0, () -> collect(query, page(query.next(page), List.of()), all, done));
    } else {
      done.run();
    }
  }

  private ReplicationSnapshot page(SnapshotQuery query, List<GroupStatus> listed) {
    LeaderSummary.Builder summary = new LeaderSummary.Builder();
    if (query.after() == null) {
      partitions.forEachLeader(summary::add);
    }
    List<PartitionReplica> selected = select(query);
    return new ReplicationSnapshot(
        brokerId,
        shard.clock().wallMs(),
        partitions.mayServe(),
        summary.build(history.commitLatency()),
        selected.stream().limit(PAGE_SIZE).map(this::status).toList(),
        selected.size() > PAGE_SIZE,
        history.eventsSince(query.eventsSinceMs()),
        listed,
        scrubber == null || query.after() != null ? List.of() : scrubber.damage());
  }

  private List<PartitionReplica> select(SnapshotQuery query) {
    List<PartitionReplica> selected = new ArrayList<>();
    if (query.partitions() == null) {
      partitions.forEach(selected::add);
    } else {
      query.partitions().stream()
          .filter(one -> partitions.role(one.topic(), one.partition()) != null)
          .distinct()
          .sorted(ORDER)
          .forEach(one -> selected.add(partitions.role(one.topic(), one.partition())));
    }
    TopicPartition after = query.after();
    if (after != null) {
      selected.removeIf(
          replica -> {
            LogId id = replica.log().id();
            return ORDER.compare(new TopicPartition(id.topic(), id.partition()), after) <= 0;
          });
    }
    return selected;
  }

  private ReplicaStatus status(PartitionReplica replica) {
    PartitionLog log = replica.log();
    return new ReplicaStatus(
        log.id().topic(),
        log.id().partition(),
        replica instanceof PartitionFollower follower ? follower.leaderId() : brokerId,
        replica.leaderEpoch(),
        log.logStartOffset(),
        replica.lastStableOffset(),
        replica.highWatermark(),
        log.logEndOffset(),
        log.sizeInBytes(),
        history.recentElections(log.id()),
        replica instanceof PartitionFollower follower && follower.hold() != FetchHold.NONE,
        replica instanceof PartitionLeader leader ? leader.status() : null,
        LeaderlessLog.of(replica));
  }
}
