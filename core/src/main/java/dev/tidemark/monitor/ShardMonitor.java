package dev.tidemark.monitor;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.link.Mirrors;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.maintenance.OverdueRemovals;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.Latency;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.partition.Partitions;
import dev.tidemark.repair.compare.ReplicaComparer;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.scrub.DamagedRange;
import dev.tidemark.repair.scrub.Scrubber;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.StuckRecords;
import dev.tidemark.tier.BucketStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** One data shard's part of the {@link ReplicationMonitor}. */
public final class ShardMonitor {
  /**
   * The maximum number of replicas per page. Limits the size of a response, and how long building
   * it occupies the shard.
   */
  static final int PAGE_SIZE = 1_000;

  /** A snapshot lists at most this many overdue removals per shard. */
  private static final int MAX_OVERDUE = 20;

  /** A snapshot lists the stuck records of at most this many share partitions per shard. */
  private static final int MAX_STUCK = 100;

  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /** Below the timeouts of those who ask for a snapshot. */
  private static final long ROUND_WAIT_MS = 1_000;

  private final int brokerId;
  private final Timers timers;
  private final Partitions partitions;
  private final ReplicationHistory history;
  private final EventFailures failures = new EventFailures();
  private @Nullable Scrubber scrubber;
  private @Nullable ReplicaComparer comparer;
  private @Nullable OverdueRemovals overdue;
  private @Nullable Mirrors mirrors;
  private @Nullable SharePartitions shares;

  /** The shard's part of a {@link ReplicationSnapshot}. */
  record Page(
      boolean serving,
      boolean usesRounds,
      List<String> unconfirmed,
      LeaderSummary.Builder leaders,
      Latency.Sample commits,
      List<ReplicaStatus> replicas,
      boolean hasMore,
      List<ReplicationEvent> events,
      List<DamagedRange> damage,
      List<ReplicaDifference> differences,
      List<OverdueRemoval> overdue,
      List<String> failures,
      BucketStatus bucket,
      List<StuckRecords> stuck) {}

  public ShardMonitor(int brokerId, Shard shard, Share share, Partitions partitions) {
    this.brokerId = brokerId;
    this.timers = shard.timers();
    this.partitions = partitions;
    this.history = new ReplicationHistory(brokerId, shard, share);
    partitions.stats().reportTo(history);
  }

  /**
   * Records elections and ISR changes from now on; call it after old metadata has been replayed.
   */
  public void watch(
      MetadataView view,
      Scrubber newScrubber,
      ReplicaComparer newComparer,
      OverdueRemovals newOverdue,
      Mirrors newMirrors) {
    overdue = newOverdue;
    mirrors = newMirrors;
    comparer = newComparer;
    scrubber = newScrubber;
    view.addListener(history);
  }

  /** Adds the stuck records of share groups to later snapshots. */
  public void watch(SharePartitions newShares) {
    shares = newShares;
  }

  public EventFailures failures() {
    return failures;
  }

  /** Reports the shard's counters and commit latency. */
  public void visit(MetricVisitor visitor) {
    history.visit(visitor);
    failures.visit(visitor);
    if (scrubber != null) {
      scrubber.visit(visitor);
    }
    if (comparer != null) {
      comparer.visit(visitor);
    }
    if (overdue != null) {
      overdue.visit(visitor);
    }
  }

  /**
   * Runs {@code action} once it is known which leaders serve. Rounds start with the first request
   * that finds no lease, so on an idle broker none has been confirmed yet.
   */
  void afterFirstRound(Runnable action) {
    List<PartitionLeader> leaders = unconfirmed();
    if (leaders.isEmpty()) {
      action.run();
      return;
    }
    Join earlier = Join.of(1, action); // ignores the second arrival
    timers.schedule(ROUND_WAIT_MS, earlier::arrive);
    Join all = Join.of(leaders.size(), earlier::arrive);
    for (PartitionLeader leader : leaders) {
      if (!partitions.proofs().awaitProof(leader, LeaderProofs.Round.RECENT, any -> all.arrive())) {
        all.arrive();
      }
    }
  }

  private List<PartitionLeader> unconfirmed() {
    LeaderProofs proofs = partitions.proofs();
    List<PartitionLeader> leaders = new ArrayList<>();
    if (!proofs.isStrict() && !proofs.holdsLease()) {
      partitions.forEachLeader(leaders::add);
      leaders.removeIf(proofs::mayServe);
    }
    return leaders;
  }

  Page page(SnapshotQuery query) {
    LeaderSummary.Builder summary = new LeaderSummary.Builder();
    if (query.after() == null) {
      partitions.forEachLeader(summary::add);
    }
    List<PartitionReplica> selected = select(query);
    return new Page(
        partitions.mayServe(),
        !partitions.proofs().isStrict(),
        query.after() == null
            ? unconfirmed().stream().map(one -> one.log().id().dirName()).toList()
            : List.of(),
        summary,
        history.commits(),
        selected.stream().limit(PAGE_SIZE).map(this::status).toList(),
        selected.size() > PAGE_SIZE,
        history.eventsSince(query.eventsSinceMs()),
        scrubber == null || query.after() != null ? List.of() : scrubber.damage(),
        comparer == null || query.after() != null ? List.of() : comparer.differences(),
        overdue == null || query.after() != null
            ? List.of()
            : overdue.all().stream().limit(MAX_OVERDUE).toList(),
        failures.unrecovered(),
        partitions.tiers().bucketStatus(),
        shares == null || query.after() != null ? List.of() : shares.stuckRecords(MAX_STUCK));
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
      selected.removeIf(replica -> {
        LogId id = replica.log().id();
        return ORDER.compare(new TopicPartition(id.topic(), id.partition()), after) <= 0;
      });
    }
    if (query.troubledOnly()) {
      selected.removeIf(replica ->
          !((replica instanceof PartitionLeader || replica.log().config().isTiered())
              && status(replica).needsDiagnosis()));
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
        LeaderlessLog.of(replica),
        mirrors != null && replica instanceof PartitionLeader leader
            ? mirrors.status(leader)
            : null,
        partitions.tiers().statusOf(replica));
  }
}
