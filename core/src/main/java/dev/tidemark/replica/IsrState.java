package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.isr.CommittedIsr;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.FollowerProof;
import dev.tidemark.replica.isr.IsrMember;
import dev.tidemark.replica.isr.IsrProposal;
import dev.tidemark.replica.isr.IsrVerdict;
import dev.tidemark.replica.isr.JoinHold;
import dev.tidemark.replica.isr.ReplicaProgress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's view of a partition's ISR: the committed ISR, and at most one proposal in flight to
 * the controller.
 *
 * <p>While a proposal is in flight, the leader cannot know which of the two ISRs is in effect, so
 * each decision uses the one that is safe in both cases (KIP-497). The high watermark uses the
 * <b>maximal ISR</b>, which is their union. The min ISR check uses the committed ISR.
 *
 * <p>Transitions: committed → proposed by {@link #maybeExpand} and {@link #maybeShrink}; proposed →
 * committed when the controller accepts or definitively rejects the proposal, or when newer
 * metadata arrives.
 */
final class IsrState {
  private static final Logger LOG = LoggerFactory.getLogger(IsrState.class);
  private static final ReplicaProgress[] NO_FOLLOWERS = {};

  /** The backoff before resending a proposal whose outcome is unknown. */
  static final long RETRY_BACKOFF_MS = 100;

  /** How long to wait for newer metadata before resending the proposal. */
  static final long METADATA_WAIT_MS = 5_000;

  /** After a rejected proposal, no follower is proposed for the ISR for this long. */
  static final long REJECTED_BACKOFF_MS = 500;

  /** A reachable follower fetches at least this often with the default configs. */
  private static final long CONTACT_MS = 1_000;

  /** The partition's leader. */
  @FunctionalInterface
  interface Owner {
    /** The committed or the maximal ISR has changed. */
    void onIsrChanged();

    /**
     * Starts a comparison of the follower's log with the leader's; false if comparisons are
     * disabled.
     */
    default boolean compareBeforeJoining(FollowerProof follower) {
      return false;
    }
  }

  private final LogId id;
  private final ReplicaContext context;
  private final Owner owner;
  private int leaderEpoch;
  private int partitionEpoch;
  private int minIsrCap;

  /**
   * The partition epoch of the newest metadata. It lags behind {@link #partitionEpoch} when an
   * AlterPartition response arrives before the metadata.
   */
  private int metadataPartitionEpoch;

  private List<Integer> replicas = List.of();
  private List<Integer> committed = List.of();
  private ReplicaProgress[] followers = NO_FOLLOWERS;
  private @Nullable List<Integer> proposed;

  /** Null under the ISR rule. */
  private @Nullable CommitQuorum quorum;

  /**
   * Identifies the current proposal to responses and timers. It increases whenever a proposal
   * starts or ends.
   */
  private long proposalNumber;

  /** Set while no follower is proposed, after a rejection. */
  private Timers.@Nullable Timer backoff;

  private long requiredLogStart;

  IsrState(LogId id, ReplicaContext context, Owner owner) {
    this.id = id;
    this.context = context;
    this.owner = owner;
  }

  /** Starts a new leader epoch and discards all follower progress. */
  void transitionToEpoch(CommittedPartition state, long nowMs) {
    stop();
    leaderEpoch = state.leaderEpoch();
    quorum = state.quorum() == null ? null : new CommitQuorum(state.quorum(), context, owner);
    followers = NO_FOLLOWERS;
    transitionToCommitted(state, nowMs);
  }

  /** Applies metadata of this leader epoch; returns false if it is not newer. */
  boolean onMetadata(CommittedPartition state, long nowMs) {
    if (state.partitionEpoch() > metadataPartitionEpoch) {
      updateMinIsrCap(state);
      if (state.partitionEpoch() == partitionEpoch) {
        updateElr(state);
        return quorum != null;
      }
    }
    if (state.partitionEpoch() <= partitionEpoch) {
      return false;
    }
    if (proposed != null && state.isr().equals(committed) && state.replicas().equals(replicas)) {
      // This is probably a rejection: the controller raises the partition epoch when it rejects a
      // proposal, and that metadata may arrive before the response.
      backOff();
    }
    markRemovedByController(state.isr(), nowMs);
    transitionToCommitted(state, nowMs);
    return true;
  }

  /**
   * Marks the followers that the controller itself removed from the ISR, since their brokers are
   * probably about to be fenced. The controller fences a broker only after removing it from all
   * ISRs, which can take several metadata batches. Proposing such a follower again meanwhile would
   * make the high watermark wait for it. So would proposing it after it is unfenced, while its
   * Fetch connection is still stalled.
   */
  private void markRemovedByController(List<Integer> isr, long nowMs) {
    for (ReplicaProgress follower : followers) {
      int broker = follower.brokerId();
      if (committed.contains(broker)
          && !isr.contains(broker)
          && (proposed == null || proposed.contains(broker))) {
        follower.setAwaitsFencing(true);
        follower.requireContactSince(nowMs - CONTACT_MS);
      }
    }
  }

  /** Called when the broker registrations can be assumed to be up to date. */
  void stopAwaitingFencing() {
    for (ReplicaProgress follower : followers) {
      follower.setAwaitsFencing(false);
    }
  }

  /**
   * Takes the min ISR cap from the metadata. The cap changes when a reassignment completes, which
   * an AlterPartition response does not show.
   */
  private void updateMinIsrCap(CommittedPartition state) {
    metadataPartitionEpoch = state.partitionEpoch();
    minIsrCap = state.minIsrCap();
  }

  /** Ends the role or its epoch. Responses that arrive later are ignored. */
  void stop() {
    if (quorum != null) {
      quorum.stop();
    }
    cancelBackoff();
    proposed = null;
    proposalNumber++;
  }

  /** Tries again by itself, since the follower of an idle partition repeats no request. */
  private void backOff() {
    cancelBackoff();
    backoff =
        context
            .timers()
            .schedule(
                REJECTED_BACKOFF_MS,
                () -> {
                  backoff = null;
                  owner.onIsrChanged();
                });
  }

  private void cancelBackoff() {
    if (backoff != null) {
      backoff.cancel();
      backoff = null;
    }
  }

  private void transitionToCommitted(CommittedPartition state, long nowMs) {
    partitionEpoch = state.partitionEpoch();
    replicas = state.replicas();
    updateMinIsrCap(state);
    committed = retainReplicas(state.isr());
    proposed = null;
    proposalNumber++;
    followers = followersOf(nowMs);
    updateElr(state);
  }

  private void updateElr(CommittedPartition state) {
    if (quorum != null && state.quorum() != null) {
      quorum.onElr(state.elr());
    }
    for (ReplicaProgress follower : followers) {
      int broker = follower.brokerId();
      follower.setElectable(state.isr().contains(broker) || state.elr().contains(broker));
    }
    markMaximal();
  }

  /**
   * Drops ISR members that are no longer replicas, which can occur during a reassignment
   * (KAFKA-9672).
   */
  private List<Integer> retainReplicas(List<Integer> isr) {
    return replicas.containsAll(isr) ? isr : isr.stream().filter(replicas::contains).toList();
  }

  private ReplicaProgress[] followersOf(long nowMs) {
    List<ReplicaProgress> all = new ArrayList<>(replicas.size());
    for (int replica : replicas) {
      if (replica != context.brokerId()) {
        ReplicaProgress known = progressOf(replica);
        all.add(
            known != null
                ? known
                : new ReplicaProgress(replica, committed.contains(replica), nowMs));
      }
    }
    return all.isEmpty() ? NO_FOLLOWERS : all.toArray(NO_FOLLOWERS);
  }

  private void markMaximal() {
    for (ReplicaProgress follower : followers) {
      int broker = follower.brokerId();
      follower.setInMaximalIsr(
          committed.contains(broker) || (proposed != null && proposed.contains(broker)));
    }
    if (quorum != null) {
      quorum.onIsr(committed, followers);
    }
  }

  // --- queries ---

  int partitionEpoch() {
    return partitionEpoch;
  }

  List<Integer> committed() {
    return committed;
  }

  /** The ISR that is in flight to the controller, or null. */
  @Nullable List<Integer> proposed() {
    return proposed;
  }

  List<Integer> replicas() {
    return replicas;
  }

  boolean isSingleReplica() {
    return followers.length == 0;
  }

  /** A follower's progress; null for the leader itself and for a broker that is not a replica. */
  @Nullable ReplicaProgress progressOf(int brokerId) {
    for (ReplicaProgress follower : followers) {
      if (follower.brokerId() == brokerId) {
        return follower;
      }
    }
    return null;
  }

  /** Whether the follower may be in the ISR, or in the electorate of quorum commit. */
  boolean isCounted(int brokerId) {
    ReplicaProgress follower = progressOf(brokerId);
    return follower != null
        && (quorum == null ? follower.isInMaximalIsr() : quorum.isCounted(follower));
  }

  /** Whether the follower may be in the ISR or the ELR, under either commit rule. */
  boolean mayBeElected(int brokerId) {
    ReplicaProgress follower = progressOf(brokerId);
    return follower != null && (follower.isElectable() || isCounted(brokerId));
  }

  /** Whether the committed ISR is smaller than the effective min ISR. */
  boolean isUnderMinIsr(int minInSyncReplicas) {
    return committed.size() < effectiveMinIsr(minInSyncReplicas);
  }

  /** Whether the size of the committed ISR equals the effective min ISR. */
  boolean isAtMinIsr(int minInSyncReplicas) {
    return committed.size() == effectiveMinIsr(minInSyncReplicas);
  }

  /**
   * The number of replicas, excluding those that a reassignment adds, as in Kafka's metrics. It
   * exceeds the ISR size whenever there is an ELR, since ELR members have left the ISR.
   */
  int replicationFactor() {
    return Math.min(minIsrCap, replicas.size());
  }

  int effectiveMinIsr(int minInSyncReplicas) {
    int minIsr = Math.min(minInSyncReplicas, minIsrCap);
    return quorum == null ? minIsr : Math.max(minIsr, quorum.minIsr());
  }

  /**
   * The highest offset that the topic's commit rule allows as the high watermark; may be below the
   * current one.
   */
  long committableEnd(long ownEndOffset, long leaderEndOffset, long epochStartOffset, int minIsr) {
    long end = ownEndOffset;
    if (!isSingleReplica() && (quorum == null || quorum.isDraining())) {
      end = minEndOffset(end, leaderEndOffset, context.clock().monotonicMs());
    }
    if (quorum == null) {
      return end;
    }
    end = quorum.endOffset(end, Math.min(minIsr, minIsrCap));
    // Nothing commits before this epoch's marker does. Until then, a replica that lacks the records
    // from earlier epochs can still win an election.
    return end > epochStartOffset ? end : ReplicaProgress.UNKNOWN;
  }

  /**
   * Whether the followers that pass the test could commit a record with the leader, and include a
   * member of the ISR. No successor can then be elected and serve without one of them.
   */
  boolean couldCommit(Predicate<ReplicaProgress> test, int minIsr) {
    int copies = 1;
    int lacking = 0;
    for (ReplicaProgress follower : followers) {
      if (!test.test(follower)) {
        lacking += isCounted(follower.brokerId()) ? 1 : 0;
      } else if (committed.contains(follower.brokerId())) {
        copies++;
      }
    }
    return !isUnderMinIsr(minIsr)
        && copies >= Math.max(2, Math.min(minIsr, minIsrCap))
        && lacking <= (quorum == null || quorum.isDraining() ? 0 : quorum.slack());
  }

  boolean anyFollowerInSync(Predicate<ReplicaProgress> test) {
    return Arrays.stream(followers)
        .anyMatch(follower -> committed.contains(follower.brokerId()) && test.test(follower));
  }

  int commitSlack() {
    return quorum == null ? 0 : quorum.slack();
  }

  /** Whether the topic is leaving quorum commit and the maximal ISR holds {@code endOffset}. */
  boolean isDrainedTo(long endOffset) {
    return quorum != null && quorum.isDraining() && quorum.isIsrAt(endOffset);
  }

  /**
   * The lowest end offset of the replicas that the high watermark waits for. These are the maximal
   * ISR, and for a moment the followers that are about to join it; see {@link JoinHold}.
   *
   * @param ownEndOffset the leader's stored end offset
   * @param leaderEndOffset the leader's log end offset, against which follower lag is measured
   */
  long minEndOffset(long ownEndOffset, long leaderEndOffset, long nowMs) {
    long smallest = ownEndOffset;
    for (ReplicaProgress follower : followers) {
      if (follower.endOffset() < smallest && isWaitedFor(follower, leaderEndOffset, nowMs)) {
        smallest = follower.endOffset();
      }
    }
    return smallest;
  }

  /**
   * The lowest log start offset of the leader and its followers on live brokers; -1 while one of
   * them has not reported its own. Followers that could be elected are included even when they are
   * down. While the partition is under min ISR that means all followers, since any of them may be
   * in the ELR.
   */
  long minLogStartOffset(long ownStartOffset, boolean underMinIsr) {
    long smallest = ownStartOffset;
    for (ReplicaProgress follower : followers) {
      if (follower.logStartOffset() < smallest
          && (underMinIsr
              || follower.isInMaximalIsr()
              || (quorum != null && quorum.isCounted(follower))
              || context.brokers().isAlive(follower.brokerId()))) {
        smallest = follower.logStartOffset();
      }
    }
    return smallest;
  }

  /**
   * Keeps followers whose log start offset is below {@code offset} from joining the ISR, since as
   * leaders they would serve deleted records.
   */
  void requireLogStart(long offset) {
    requiredLogStart = offset;
  }

  long requiredLogStart() {
    return requiredLogStart;
  }

  private boolean isWaitedFor(ReplicaProgress follower, long leaderEndOffset, long nowMs) {
    return follower.isInMaximalIsr()
        || (follower.isHeldFor() && isAboutToJoin(follower, leaderEndOffset, nowMs));
  }

  private boolean isAboutToJoin(ReplicaProgress follower, long leaderEndOffset, long nowMs) {
    return follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs) && isEligible(follower);
  }

  /** Call after a follower's progress. {@code onEnded} runs when a hold that it starts ends. */
  void maybeHoldFor(ReplicaProgress follower, long leaderEndOffset, long nowMs, Runnable onEnded) {
    if ((quorum == null || quorum.isDraining())
        && isAboutToJoin(follower, leaderEndOffset, nowMs)) {
      follower.renewHold(nowMs, context.timers(), onEnded);
    }
  }

  private boolean isEligible(ReplicaProgress follower) {
    return follower.brokerEpoch() != ReplicaProgress.UNKNOWN
        && context.brokers().isEligible(follower.brokerId(), follower.brokerEpoch());
  }

  /** In-sync followers that hold {@code offset}, in the order of the ISR (KIP-392). */
  List<Integer> followersWithOffset(long offset) {
    return committed.stream()
        .filter(broker -> {
          ReplicaProgress progress = progressOf(broker);
          return progress != null
              && progress.endOffset() >= offset
              && progress.logStartOffset() <= offset;
        })
        .toList();
  }

  // --- changes ---

  /**
   * Proposes to add a follower to the ISR if it qualifies: it has reached the high watermark and
   * the start of the leader epoch, its log is proven to match, and its broker is unfenced and still
   * has the broker epoch that it fetched with.
   */
  void maybeExpand(
      ReplicaProgress follower,
      long highWatermark,
      long epochStartOffset,
      long leaderEndOffset,
      long nowMs) {
    if (proposed == null
        && !follower.isInMaximalIsr()
        && backoff == null
        && follower.logStartOffset() >= requiredLogStart
        && follower.endOffset() >= epochStartOffset
        && leaderEndOffset - follower.endOffset() <= context.lag().offsetsMax()
        && isEligible(follower)
        && isNearAndProven(follower, highWatermark, nowMs)) {
      List<Integer> newIsr = new ArrayList<>(committed);
      newIsr.add(follower.brokerId());
      Probe.ISR_GROWS.reached();
      LOG.info(
          "[Partition {}] Proposing ISR {} instead of {}: {} has caught up",
          id,
          newIsr,
          committed,
          follower);
      transitionToProposed(newIsr);
    }
  }

  private boolean isNearAndProven(ReplicaProgress follower, long highWatermark, long nowMs) {
    if (follower.endOffset() >= highWatermark) {
      return isProven(follower);
    }
    return quorum != null
        && quorum.isNear(follower, nowMs)
        && isProven(follower)
        && quorum.admitsOrAwaits(follower, highWatermark);
  }

  /**
   * Whether the follower may join without a comparison of its log with the leader's. If not, starts
   * that comparison.
   */
  private boolean isProven(ReplicaProgress follower) {
    return follower.proof().admits(follower.endOffset())
        || !owner.compareBeforeJoining(follower.proof());
  }

  /**
   * Calls {@link #maybeExpand} without waiting for another fetch, until one follower is proposed.
   * Used when an obstacle to joining has gone. Only caught-up followers qualify, since a lagging
   * one would keep joining and leaving.
   */
  void maybeExpandWithAny(
      long highWatermark, long epochStartOffset, long leaderEndOffset, long nowMs) {
    long before = proposalNumber;
    for (ReplicaProgress follower : followers) {
      if (proposalNumber != before) {
        return; // the response may already have arrived and moved the high watermark
      }
      if (!follower.awaitsFencing()
          && follower.isReachable(context.contacts().lastFetchMs(follower.brokerId(), id))
          && follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs)) {
        maybeExpand(follower, highWatermark, epochStartOffset, leaderEndOffset, nowMs);
      }
    }
  }

  /** Called after an append, with the previous log end offset. */
  void onLeaderAppend(long endOffsetBefore) {
    for (ReplicaProgress follower : followers) {
      follower.onLeaderAppend(
          endOffsetBefore, context.contacts().lastFetchMs(follower.brokerId(), id));
    }
  }

  /** Proposes to remove the followers that have lagged for longer than the limit. */
  void maybeShrink(long leaderEndOffset, long nowMs) {
    if (quorum != null) {
      quorum.onLagCheck();
    }
    if (proposed != null) {
      return;
    }
    List<Integer> newIsr = new ArrayList<>(committed);
    StringBuilder laggards = new StringBuilder();
    for (ReplicaProgress follower : followers) {
      if (follower.isInMaximalIsr()
          && !follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs)) {
        newIsr.remove(Integer.valueOf(follower.brokerId()));
        laggards.append(laggards.isEmpty() ? "" : ", ").append(follower);
      }
    }
    if (newIsr.size() < committed.size()) {
      Probe.ISR_SHRINKS.reached();
      LOG.info(
          "[Partition {}] Proposing ISR {} instead of {}: lagging behind log end offset {} for too long: {}",
          id,
          newIsr,
          committed,
          leaderEndOffset,
          laggards);
      transitionToProposed(newIsr);
    }
  }

  private void transitionToProposed(List<Integer> newIsr) {
    proposed = List.copyOf(newIsr);
    markMaximal();
    send(++proposalNumber);
  }

  private void send(long number) {
    if (number != proposalNumber || proposed == null) {
      return;
    }
    context
        .proposals()
        .propose(
            new IsrProposal(id, leaderEpoch, partitionEpoch, members(proposed)),
            (error, state) -> onResponse(number, error, state));
  }

  private List<IsrMember> members(List<Integer> isr) {
    List<IsrMember> members = new ArrayList<>(isr.size());
    for (int broker : isr) {
      ReplicaProgress progress = progressOf(broker);
      members.add(
          new IsrMember(
              broker, progress == null ? context.brokers().ownEpoch() : progress.brokerEpoch()));
    }
    return members;
  }

  private void onResponse(long number, Errors error, @Nullable CommittedIsr state) {
    if (number != proposalNumber || proposed == null) {
      return; // newer metadata arrived first
    }
    switch (IsrVerdict.of(error)) {
      case COMMITTED -> onAccepted(number, state);
      case ABANDON -> {
        Probe.ISR_REFUSED.reached();
        LOG.info("[Partition {}] The controller rejected ISR {}: {}", id, proposed, error);
        backOff();
        transitionToCommittedAgain();
      }
      case RETRY -> {
        Probe.ISR_UNKNOWN.reached();
        context.timers().schedule(RETRY_BACKOFF_MS, () -> send(number));
      }
      case AWAIT_METADATA -> awaitMetadata(number, error);
    }
  }

  private void onAccepted(long number, @Nullable CommittedIsr state) {
    // Ignores a response that skips partition epochs. Applying it would make the metadata for the
    // skipped epochs look stale, and their changes, such as a new replica, would be missed.
    if (state == null
        || state.leaderEpoch() != leaderEpoch
        || state.partitionEpoch() < partitionEpoch
        || state.partitionEpoch() > partitionEpoch + 1) {
      awaitMetadata(number, Errors.NONE);
      return;
    }
    LOG.info(
        "[Partition {}] ISR updated to {} and version updated to {}",
        id,
        state.isr(),
        state.partitionEpoch());
    partitionEpoch = state.partitionEpoch();
    committed = retainReplicas(state.isr());
    transitionToCommittedAgain();
  }

  private void awaitMetadata(long number, Errors error) {
    Probe.ISR_AWAITS_METADATA.reached();
    LOG.info(
        "[Partition {}] Proposed ISR {} is waiting for metadata newer than partition epoch {}: {}",
        id,
        proposed,
        partitionEpoch,
        error);
    context.timers().schedule(METADATA_WAIT_MS, () -> send(number));
  }

  private void transitionToCommittedAgain() {
    proposed = null;
    proposalNumber++;
    markMaximal();
    owner.onIsrChanged();
  }
}
