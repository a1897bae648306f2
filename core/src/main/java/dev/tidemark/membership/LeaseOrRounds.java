package dev.tidemark.membership;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.WaitingAcknowledgement;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.shard.ShardCalls;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Proves the leaders of one shard by the broker's lease, or else by replica rounds.
 *
 * <p>From the first request that lacks the lease until the renewal, a timer keeps rounds going, so
 * that most requests find a recent one. A leader without one makes requests wait only at the start
 * of that period, when the renewal or a first round is likely to come. Later it rejects them at
 * once, or it would delay the other partitions of their connections. It then counts among the
 * {@link Refusals}.
 */
public final class LeaseOrRounds implements LeaderProofs {
  /**
   * How long a confirmed round counts as recent, from its start. It covers two slow fetches, or a
   * fetcher's backoff, and for an isolated leader it ends with the default session.
   */
  private static final long RECENT_MS = 3_000;

  private static final long DESERTED_MS = 1_000;
  private static final long WATCH_MS = 1_000;

  private static final long WATCH_WITHOUT_LEASE_MS = 250;
  private static final long TICK_MS = 100;

  /** A longer gap between two ticks means that this shard, and not its followers, was silent. */
  private static final long PAUSE_MS = 400;

  private record Waiter(long minRound, Consumer<Boolean> done) {}

  private final LeaderLease lease;
  private final Runnable requestRenewal;
  private final ReplicaRounds rounds;
  private final Predicate<String> allowsUncleanElection;
  private final Consumer<Consumer<PartitionLeader>> forEachLeader;
  private final Runnable whileCutOff;
  private final Shard shard;
  private final int shardIndex;
  private final Map<PartitionLeader, ArrayDeque<Waiter>> waiting = new LinkedHashMap<>();

  /** The acks=1 writes that wait for their commit, unless the lease is renewed first. */
  private final Set<Runnable> awaitingRenewal = new LinkedHashSet<>();

  private long lastTickMs;
  private long graceStartMs;
  private boolean isTicking;
  private boolean isCheckScheduled;
  private boolean hasServingLeader; // while the leaders are visited

  /**
   * {@code allowsUncleanElection} tests a topic's name. {@code whileCutOff} runs repeatedly while
   * the broker {@linkplain Refusals#isCutOff is cut off}.
   */
  public LeaseOrRounds(
      LeaderLease lease,
      ReplicaRounds rounds,
      Predicate<String> allowsUncleanElection,
      Consumer<Consumer<PartitionLeader>> forEachLeader,
      Runnable whileCutOff,
      ShardCalls<?> shards) {
    ShardCalls<LeaderLease> grantor = shards.with(any -> lease);
    this.lease = lease;
    this.requestRenewal = () -> grantor.run(0, LeaderLease::requestRenewal);
    this.rounds = rounds;
    this.forEachLeader = forEachLeader;
    this.whileCutOff = whileCutOff;
    this.allowsUncleanElection = allowsUncleanElection;
    this.shard = shards.shard(shards.here());
    this.shardIndex = shards.here();
    rounds.setListener(this::scheduleCheck);
    lease.whenGranted(() -> shard.execute(this::check));
    if (lease.isEnabled()) {
      shard.timers().schedule(WATCH_MS, this::watchLease);
    }
  }

  @Override
  public boolean holdsLease() {
    return lease.isHeld(nowMs());
  }

  @Override
  public boolean isStrict() {
    return lease.isStrict();
  }

  @Override
  public boolean mayServe(PartitionLeader leader) {
    if (holdsLease()) {
      return true;
    }
    if (isStrict()) {
      return false;
    }
    startTicking();
    boolean isConfirmed = hasRecentRound(leader);
    lease.refusals().setRefused(leader, !isConfirmed && !mayBeProvenSoon(leader));
    return isConfirmed;
  }

  /** An unclean election's winner is not among the replicas that confirm. */
  private boolean hasRecentRound(PartitionLeader leader) {
    return !isStrict()
        && leader.hasConfirmedRound(rounds.startedWithin(RECENT_MS))
        && !allowsUncleanElection.test(leader.log().id().topic());
  }

  @Override
  public boolean awaitProof(PartitionLeader leader, Round round, Consumer<Boolean> done) {
    if (isStrict() || holdsLease()) {
      return false;
    }
    boolean waits = mayServe(leader) ? round == Round.NEW : mayBeProvenSoon(leader);
    if (waits) {
      startTicking();
      long next = rounds.request();
      waiting
          .computeIfAbsent(leader, key -> new ArrayDeque<>())
          .add(new Waiter(round == Round.NEW ? next : ReplicaRounds.NONE, done));
    }
    return waits;
  }

  @Override
  public void whenStored(
      PartitionLeader leader,
      long endOffsetExclusive,
      AtomicBoolean usesLease,
      WaitingAcknowledgement done) {
    // Stops using the lease before it ends, since the response could not be sent after that.
    if (!needsRounds() || !hasRecentRound(leader)) {
      usesLease.set(true);
      leader.whenStored(endOffsetExclusive, done);
      return;
    }
    startTicking();
    Runnable byLease = () -> whenStored(leader, endOffsetExclusive, usesLease, done);
    awaitingRenewal.add(byLease);
    leader.whenCommitted(
        endOffsetExclusive,
        error -> {
          if (awaitingRenewal.remove(byLease)) {
            done.onAcknowledged(error);
          }
        });
  }

  private boolean needsRounds() {
    return !isStrict() && lease.isEnding(nowMs());
  }

  /** Notices the end of the lease even if all clients already wait for responses. */
  private void watchLease() {
    long untilEndingMs = lease.untilEndingMs(nowMs());
    long pauseMs = needsRounds() ? WATCH_WITHOUT_LEASE_MS : WATCH_MS;
    shard
        .timers()
        .schedule(untilEndingMs > 0 ? Math.min(untilEndingMs, pauseMs) : pauseMs, this::watchLease);
    if (!needsRounds()) {
      return;
    }
    if (!isTicking) {
      hasServingLeader = false;
      forEachLeader.accept(this::tickUnlessIdleAndConfirmed);
      lease.refusals().setConfirmed(shardIndex, hasServingLeader);
    }
    if (lease.refusals().isCutOff()) {
      whileCutOff.run();
    }
  }

  /** The long polls of its followers confirm an idle leader, so it needs no further rounds. */
  private void tickUnlessIdleAndConfirmed(PartitionLeader leader) {
    LogId id = leader.log().id();
    hasServingLeader |= hasRecentRound(leader);
    if (leader.awaitsCommit()
        || lease.refusals().isRefused(id.topic(), id.partition())
        || (!leader.isSingleReplica()
            && !leader.hasConfirmedRound(rounds.startedWithin(RECENT_MS / 2)))) {
      startTicking();
    }
  }

  private boolean mayBeProvenSoon(PartitionLeader leader) {
    long nowMs = nowMs();
    if (nowMs - lastTickMs > PAUSE_MS) {
      graceStartMs = nowMs;
    }
    return !leader.isStopped()
        && !isStrict()
        && (nowMs < graceStartMs + lease.renewalWaitMs(graceStartMs)
            || (lease.electionWaitMs(graceStartMs, nowMs) > 0 && !isDeserted(leader)));
  }

  /**
   * A broker that is cut off sees the same as one that waits for a controller election. But an
   * election leaves it some of its followers.
   */
  private boolean isDeserted(PartitionLeader leader) {
    return leader.isDesertedSince(rounds.startedWithin(DESERTED_MS));
  }

  private void startTicking() {
    if (!isTicking) {
      lastTickMs = nowMs();
      graceStartMs = lastTickMs;
      shard.timers().schedule(TICK_MS, this::tick);
      isTicking = true;
      Probe.LEASE_LAPSED.reached();
      long _ = rounds.request();
      requestRenewal.run();
    }
  }

  private void tick() {
    isTicking = !waiting.isEmpty() || !awaitingRenewal.isEmpty() || needsRounds();
    if (!isTicking) {
      return;
    }
    shard.timers().schedule(TICK_MS, this::tick);
    long nowMs = nowMs();
    if (nowMs - lastTickMs > PAUSE_MS || lease.isHeld(nowMs)) {
      graceStartMs = nowMs;
    }
    lastTickMs = nowMs;
    long _ = rounds.request();
    check();
    hasServingLeader = false;
    forEachLeader.accept(this::failWritesIfUnproven);
    lease.refusals().setConfirmed(shardIndex, hasServingLeader);
  }

  /** Lets the clients of a deposed leader move on, instead of waiting for their request timeout. */
  private void failWritesIfUnproven(PartitionLeader leader) {
    if (mayServe(leader)) {
      hasServingLeader = true;
    } else if (leader.awaitsCommit() && !mayBeProvenSoon(leader)) {
      leader.failUncommitted();
    }
  }

  /** Uses a later event, since a waiter may append to a leader that is handling a Fetch. */
  private void scheduleCheck() {
    if (!waiting.isEmpty() && !isCheckScheduled) {
      shard.execute(this::check);
      isCheckScheduled = true;
    }
  }

  private void check() {
    isCheckScheduled = false;
    if (!awaitingRenewal.isEmpty() && !lease.isEnding(nowMs())) {
      for (Runnable write : List.copyOf(awaitingRenewal)) {
        if (awaitingRenewal.remove(write)) {
          write.run();
        }
      }
    }
    new LinkedHashMap<>(waiting).forEach(this::complete);
    waiting.values().removeIf(ArrayDeque::isEmpty);
  }

  private void complete(PartitionLeader leader, ArrayDeque<Waiter> queue) {
    // Leaves out the waiters that the callbacks add.
    for (int left = queue.size(); left > 0; left--) {
      boolean isRecent = hasRecentRound(leader);
      boolean byRound = isRecent && leader.hasConfirmedRound(queue.element().minRound);
      boolean isProven = byRound || (holdsLease() && !leader.isStopped());
      if (!isProven && (isRecent || mayBeProvenSoon(leader))) {
        return;
      }
      if (byRound) {
        Probe.PROVEN_BY_REPLICAS.reached();
      }
      lease.refusals().setRefused(leader, !isProven && !holdsLease());
      queue.remove().done.accept(isProven);
    }
  }

  private long nowMs() {
    return shard.clock().monotonicMs();
  }
}
