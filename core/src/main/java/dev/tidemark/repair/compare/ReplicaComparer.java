package dev.tidemark.repair.compare;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.check.ReadBudget;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.partition.Partitions;
import dev.tidemark.repair.compare.FollowerAudit.Purpose;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.ReplicaRepairs;
import dev.tidemark.replica.ReplicaRetention;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/** Schedules the {@link FollowerAudit}s of one shard's leaders. Owned by that shard. */
public final class ReplicaComparer implements ReplicaRepairs, MetadataListener {
  /**
   * The delay of the first full pass after an election or a follower's restart; the same as the
   * scrubber's.
   */
  private static final long FIRST_PASS_MS = 600_000;

  /**
   * The minimum number of bytes that the throttle charges for each call of a full pass, so that
   * comparing many small logs is throttled too.
   */
  private static final long MIN_CALL_BYTES = 32 << 10;

  /**
   * The calls per request of a full pass. Its throttle sets the pace, so larger requests would only
   * make it read in bursts.
   */
  private static final int FULL_PASS_CALLS = 8;

  /** Each comparison costs requests and opens files, so it is not worth starting one for less. */
  private static final int GROWTH_STEPS = 8;

  private record LaneKey(int brokerId, Purpose purpose) {}

  private record AuditKey(FollowerProof follower, Purpose purpose) {}

  private final PeerLane.Context context;
  private final Partitions partitions;
  private final Withdrawals withdrawals;
  private final Differences differences;
  private final FollowerCalls calls;
  private final EarlyDeleters earlyDeleters;
  private final long intervalMs;
  private final long fullIntervalMs;
  private final ReadBudget reads;
  private final Rounds<PartitionLog> rounds;
  private final Map<LaneKey, PeerLane> lanes = new LinkedHashMap<>();
  private final Set<AuditKey> running = new HashSet<>();
  private final Set<PartitionLeader> confirming = new HashSet<>();
  private final List<PartitionLog> grown = new ArrayList<>();
  private final EarlyComparisons early = new EarlyComparisons();
  private final FollowerAudit.Owner owner = new AuditOwner();
  private boolean isStopped;

  /** {@code onDamage} gets a replica and the offset at which a comparison could not read it. */
  public ReplicaComparer(
      BrokerConfig config,
      Shard shard,
      Partitions partitions,
      MetadataView view,
      Dialer dialer,
      LedPartitionCalls controller,
      BiConsumer<LogId, Long> onDamage) {
    this.context =
        new PeerLane.Context(
            config.nodeId(),
            shard,
            view,
            dialer,
            config.cluster().interBrokerListener(),
            new LocalDigests(onDamage));
    this.partitions = partitions;
    this.withdrawals = new Withdrawals(config.nodeId(), shard.timers(), view, controller);
    this.differences = new Differences(config.nodeId(), shard.clock(), view);
    this.calls = new FollowerCalls(partitions, context.local(), withdrawals);
    this.earlyDeleters = new EarlyDeleters(view);
    this.intervalMs = config.get(SupportedConfigs.TIDEMARK_REPLICA_COMPARE_INTERVAL_MS);
    this.fullIntervalMs = config.get(SupportedConfigs.TIDEMARK_SCRUB_INTERVAL_MS);
    this.reads =
        new ReadBudget(
            shard.clock(),
            config.get(SupportedConfigs.TIDEMARK_SCRUB_BYTES_PER_SECOND),
            partitions.share().placement().count());
    this.rounds = new Rounds<>(shard.timers(), intervalMs, this::startRound, this::auditFollowers);
    view.addListener(this);
  }

  /** Starts the periodic comparisons, once the logs are open. */
  public void start() {
    if (intervalMs > 0) {
      rounds.start();
    }
  }

  public void stop() {
    isStopped = true;
    rounds.stop();
    lanes.values().forEach(PeerLane::stop);
  }

  @Override
  public void onAppended(PartitionReplica replica) {
    if (mayCompareBeforeInterval(replica) && early.isDueAfterAppend()) {
      context.shard().timers().schedule(0, () -> auditFollowers(replica.log()));
    }
  }

  /**
   * Compares busy logs before the interval ends, by when their new records may have left the page
   * cache.
   */
  @Override
  public void onGrown(PartitionReplica replica) {
    if (mayCompareBeforeInterval(replica)) {
      grown.add(replica.log());
    }
    if (grown.size() >= GROWTH_STEPS) {
      List<PartitionLog> logs = grown.stream().distinct().toList();
      grown.clear();
      logs.forEach(this::auditFollowers);
    }
  }

  /** Compacted logs wait for the interval, since a comparison can hold up their cleaner. */
  private boolean mayCompareBeforeInterval(PartitionReplica replica) {
    return intervalMs > 0
        && replica instanceof PartitionLeader
        && !replica.log().config().compact();
  }

  /** Checks the followers' log start offsets, and returns the logs that are due for an audit. */
  private List<PartitionLog> startRound() {
    grown.clear();
    List<PartitionLog> due = new ArrayList<>();
    partitions.visitReplicas(replica -> {
      PartitionLeader leader = replica.leader();
      if (leader != null && checkFollowers(leader)) {
        due.add(leader.log());
      }
    });
    return due;
  }

  /** Returns whether a follower is due for an audit. */
  private boolean checkFollowers(PartitionLeader leader) {
    boolean isDue = false;
    for (FollowerProof follower : auditedFollowers(leader)) {
      onHigherStart(leader, follower);
      if (follower.fullPassDueMs() == Long.MIN_VALUE) {
        follower.setFullPassDueMs(nowMs() + Math.min(FIRST_PASS_MS, fullIntervalMs));
      }
      isDue |= hasUnverifiedRecords(leader, follower) || isFullPassDue(follower);
    }
    return isDue;
  }

  private void auditFollowers(PartitionLog log) {
    HostedReplica replica = partitions.replicaOf(log);
    PartitionLeader leader = replica == null ? null : replica.leader();
    if (leader == null) {
      return;
    }
    for (FollowerProof follower : auditedFollowers(leader)) {
      if (hasUnverifiedRecords(leader, follower)) {
        audit(leader, follower, Purpose.RECENT);
      }
      if (isFullPassDue(follower)) {
        follower.setFullPassDueMs(nowMs() + fullIntervalMs);
        audit(leader, follower, Purpose.FULL);
      }
    }
  }

  /** Followers outside the ISR are compared when they are about to join it. */
  private static List<FollowerProof> auditedFollowers(PartitionLeader leader) {
    if (leader.log().sizeInBytes() == 0) {
      return List.of();
    }
    List<FollowerProof> followers = new ArrayList<>(leader.followerProofs());
    followers.removeIf(
        one -> !one.isComparable() || !leader.inSyncReplicas().contains(one.brokerId()));
    return Collections.unmodifiableList(followers);
  }

  private static boolean hasUnverifiedRecords(PartitionLeader leader, FollowerProof follower) {
    return Math.min(follower.unprovenOffset(), leader.marks().verifiedOffset())
        < leader.lastStableOffset();
  }

  private boolean isFullPassDue(FollowerProof follower) {
    long dueMs = follower.fullPassDueMs();
    return dueMs != Long.MIN_VALUE && dueMs <= nowMs() && reads.isEnabled();
  }

  private long nowMs() {
    return context.shard().clock().monotonicMs();
  }

  @Override
  public boolean compareBeforeJoining(PartitionLeader leader, FollowerProof follower) {
    if (intervalMs > 0) {
      audit(leader, follower, Purpose.JOIN);
    }
    return intervalMs > 0;
  }

  @Override
  public void onHigherStart(PartitionLeader leader, FollowerProof follower) {
    HigherStart reason = higherStartOf(leader, follower);
    if (reason == HigherStart.INCOMPLETE && intervalMs > 0 && follower.isComparable()) {
      follower.transitionToDifferent(leader.log().logStartOffset());
      audit(leader, follower, Purpose.JOIN);
    } else if (reason == HigherStart.EXPIRED && partitions.mayServe()) {
      // Otherwise a longer retention would later make the follower look incomplete.
      long offset = leader.followerStartOffset(follower.brokerId());
      context.shard().execute(() -> ReplicaRetention.expireBelow(leader, offset));
    }
  }

  private HigherStart higherStartOf(PartitionLeader leader, FollowerProof follower) {
    HigherStart reason =
        HigherStart.of(
            follower.brokerId(),
            leader,
            context.view().image(),
            context.shard().inApplicationTime().clock());
    return reason == HigherStart.INCOMPLETE
            && !earlyDeleters.mayCopy(leader.log().id(), follower.brokerId())
        ? HigherStart.NONE
        : reason;
  }

  /** An audit may end immediately and call the leader, so it starts in its own event. */
  private void audit(PartitionLeader leader, FollowerProof follower, Purpose purpose) {
    if (!isStopped && running.add(new AuditKey(follower, purpose))) {
      context
          .shard()
          .timers()
          .schedule(0, new FollowerAudit(owner, leader, follower, purpose)::start);
    }
  }

  @Override
  public void withdraw(LogId id, int leaderEpoch) {
    withdrawals.add(id, leaderEpoch, List.of());
  }

  @Override
  public boolean isElectable(LogId id) {
    return withdrawals.isElectable(id);
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    differences.removeObsolete();
    if (delta.clusterDelta() != null) {
      for (LaneKey key : List.copyOf(lanes.keySet())) {
        if (delta.clusterDelta().changedBrokers().containsKey(key.brokerId())) {
          owner.lane(key.brokerId(), key.purpose()).onBrokerChanged();
        }
      }
    }
  }

  /** Serves the calls of leaders to this shard's followers. */
  public FollowerCalls followerCalls() {
    return calls;
  }

  /**
   * The differences that this shard's leaders have found, including those repaired within the last
   * day.
   */
  public List<ReplicaDifference> differences() {
    return differences.all();
  }

  /** The budget of full passes, which the scrubber shares. */
  public ReadBudget reads() {
    return reads;
  }

  public long bytesRead() {
    return context.local().bytesRead();
  }

  public void visit(MetricVisitor visitor) {
    List<ReplicaDifference> all = differences.all();
    visitor.counter("tidemark_compare_read_bytes_total", List.of(), bytesRead());
    visitor.counter("tidemark_compare_found_differences_total", List.of(), differences.found());
    for (ReplicaDifference.State state : ReplicaDifference.State.values()) {
      visitor.gauge(
          "tidemark_compare_replicas",
          List.of("state", state.name().toLowerCase(Locale.ROOT)),
          all.stream().filter(one -> one.state() == state).count());
    }
  }

  private PeerLane.Limits limits(Purpose purpose) {
    long roundMs = intervalMs / 2; // its steps share one connection
    return switch (purpose) {
      case JOIN -> new PeerLane.Limits(CompareField.MAX_CALLS, 0);
      case RECENT -> new PeerLane.Limits(CompareField.MAX_CALLS, roundMs);
      case FULL -> new PeerLane.Limits(FULL_PASS_CALLS, roundMs);
    };
  }

  private PeerLane.Throttle throttle(Purpose purpose) {
    return switch (purpose) {
      case JOIN -> (elapsedMs, bytesRead, count) -> 0;
      // Pauses for as long as the last request took. That keeps up with any write rate, and keeps
      // the disk busy for at most about half of the time.
      case RECENT -> (elapsedMs, bytesRead, count) -> Math.min(elapsedMs, intervalMs);
      case FULL ->
          (elapsedMs, bytesRead, count) ->
              reads.chargeMs(Math.max(bytesRead, count * MIN_CALL_BYTES));
    };
  }

  private final class AuditOwner implements FollowerAudit.Owner {
    @Override
    public Shard shard() {
      return context.shard();
    }

    @Override
    public PeerLane lane(int brokerId, Purpose purpose) {
      PeerLane express = purpose == Purpose.FULL ? lane(brokerId, Purpose.RECENT) : null;
      return lanes.computeIfAbsent(
          new LaneKey(brokerId, purpose),
          key -> new PeerLane(context, brokerId, limits(purpose), throttle(purpose), express));
    }

    @Override
    public Differences differences() {
      return differences;
    }

    @Override
    public @Nullable PartitionRegistration state(LogId id) {
      return context.view().partition(id.topicId(), id.partition());
    }

    @Override
    public void withdraw(LogId id, int leaderEpoch, List<Integer> peers) {
      withdrawals.add(id, leaderEpoch, peers);
    }

    @Override
    public boolean lacksRecords(PartitionLeader leader, FollowerProof follower) {
      return higherStartOf(leader, follower) == HigherStart.INCOMPLETE;
    }

    @Override
    public void onCopyStarted(LogId id, int brokerId) {
      earlyDeleters.onCopied(id, brokerId);
    }

    @Override
    public void onMarksChanged(LogId id) {
      partitions.markChanged(id);
    }

    @Override
    public void onWholeLogMatched(PartitionLeader leader) {
      if (confirming.add(leader)) {
        new CopyConfirmation(this, leader, () -> confirming.remove(leader)).compareNext();
      }
    }

    @Override
    public void onEnded(FollowerProof follower, Purpose purpose) {
      running.remove(new AuditKey(follower, purpose));
    }
  }
}
