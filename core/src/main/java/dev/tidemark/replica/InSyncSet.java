package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.log.LogId;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The in-sync replicas of a partition, as its leader sees them: the committed ISR, and at most one
 * proposal on its way to the controller.
 *
 * <p>While a proposal is on its way nobody here knows which of the two holds. So the high watermark
 * goes by the <b>maximal ISR</b>, all that are in either of them, and the floor of
 * min.insync.replicas by the committed one: each question gets the answer that is safe in both
 * worlds (KIP-497).
 *
 * <p>Transitions: committed → proposed by {@link #maybeAdd} and {@link #maybeRemoveLaggards};
 * proposed → committed by the controller's answer, by newer metadata, or when the controller says
 * that it will never be.
 */
final class InSyncSet {
  private static final Logger LOG = LoggerFactory.getLogger(InSyncSet.class);
  private static final ReplicaProgress[] NO_FOLLOWERS = {};

  /** After an answer that leaves open what happened, the same proposal goes out again. */
  static final long RETRY_PAUSE_MS = 100;

  /**
   * As long as newer metadata is awaited; if it has not come by then the same proposal asks again.
   */
  static final long METADATA_PAUSE_MS = 5_000;

  /** After a refusal of a new member its next fetches propose nothing. */
  static final long REFUSED_PAUSE_MS = 500;

  /** The partition's leader. */
  @FunctionalInterface
  interface Owner {
    /** The committed or the maximal ISR has changed. */
    void onInSyncSetChanged();

    /** Has the follower's log compared with the leader's; false if comparisons are off. */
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
   * The partition epoch of the newest metadata; a response can raise {@link #partitionEpoch} first.
   */
  private int metadataPartitionEpoch;

  private List<Integer> replicas = List.of();
  private List<Integer> committed = List.of();
  private ReplicaProgress[] followers = NO_FOLLOWERS;
  private @Nullable List<Integer> proposed;

  /** Null under the ISR rule. */
  private @Nullable CommitQuorum quorum;

  /** Which proposal an answer or a timer is about: each new one and each end counts. */
  private long proposalNumber;

  private long refusedUntilMs = Long.MIN_VALUE;
  private long requiredLogStart;

  InSyncSet(LogId id, ReplicaContext context, Owner owner) {
    this.id = id;
    this.context = context;
    this.owner = owner;
  }

  /** A new leader epoch begins: of the followers nothing is known. */
  void transitionToEpoch(CommittedPartition state, long nowMs) {
    stop();
    leaderEpoch = state.leaderEpoch();
    quorum = state.quorum() == null ? null : new CommitQuorum(state.quorum(), context, owner);
    followers = NO_FOLLOWERS;
    refusedUntilMs = Long.MIN_VALUE;
    transitionToCommitted(state, nowMs);
  }

  /** Takes in newer metadata of this leader epoch; false when it is not newer. */
  boolean onMetadata(CommittedPartition state, long nowMs) {
    if (state.partitionEpoch() > metadataPartitionEpoch) {
      takeMinIsrCap(state);
      if (quorum != null && state.partitionEpoch() == partitionEpoch) {
        takeElr(state);
        return true;
      }
    }
    if (state.partitionEpoch() <= partitionEpoch) {
      return false;
    }
    if (proposed != null && state.isr().equals(committed) && state.replicas().equals(replicas)) {
      // A rejection raises the partition epoch, and that may arrive before the response.
      refusedUntilMs = nowMs + REFUSED_PAUSE_MS;
    }
    noteRemovedByController(state.isr());
    transitionToCommitted(state, nowMs);
    return true;
  }

  /**
   * The controller fences a broker after it has removed it from all ISRs, which can take several
   * metadata batches. Proposing it again meanwhile would make the high watermark wait for it.
   */
  private void noteRemovedByController(List<Integer> isr) {
    for (ReplicaProgress follower : followers) {
      int broker = follower.brokerId();
      if (committed.contains(broker)
          && !isr.contains(broker)
          && (proposed == null || proposed.contains(broker))) {
        follower.setAwaitsFencing(true);
      }
    }
  }

  /** The registrations of brokers are up to date, as far as can be known. */
  void stopAwaitingFencing() {
    for (ReplicaProgress follower : followers) {
      follower.setAwaitsFencing(false);
    }
  }

  /** A response that completes a reassignment does not say so; only the metadata do. */
  private void takeMinIsrCap(CommittedPartition state) {
    metadataPartitionEpoch = state.partitionEpoch();
    minIsrCap = state.minIsrCap();
  }

  /** The role or its epoch has ended: answers that are still to come mean nothing. */
  void stop() {
    if (quorum != null) {
      quorum.stop();
    }
    proposed = null;
    proposalNumber++;
  }

  private void transitionToCommitted(CommittedPartition state, long nowMs) {
    partitionEpoch = state.partitionEpoch();
    replicas = state.replicas();
    takeMinIsrCap(state);
    committed = realOnes(state.isr());
    proposed = null;
    proposalNumber++;
    followers = followersOf(nowMs);
    takeElr(state);
  }

  private void takeElr(CommittedPartition state) {
    if (quorum != null && state.quorum() != null) {
      quorum.onElr(state.quorum().elr());
    }
    markMaximal();
  }

  /** During a reassignment an ISR may name who is no replica any more (KAFKA-9672). */
  private List<Integer> realOnes(List<Integer> isr) {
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

  // --- questions ---

  int partitionEpoch() {
    return partitionEpoch;
  }

  List<Integer> committed() {
    return committed;
  }

  /** The ISR that is on its way to the controller, or null. */
  @Nullable List<Integer> proposed() {
    return proposed;
  }

  List<Integer> replicas() {
    return replicas;
  }

  boolean isAlone() {
    return followers.length == 0;
  }

  /** What is known of a follower; null for the leader itself and for who is no replica. */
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

  /** True when fewer are in sync than min.insync.replicas asks for, of those there are at all. */
  boolean isBelowMinimum(int minInSyncReplicas) {
    return committed.size() < requiredSize(minInSyncReplicas);
  }

  /** True when exactly as many are in sync as min.insync.replicas asks for. */
  boolean isAtMinimum(int minInSyncReplicas) {
    return committed.size() == requiredSize(minInSyncReplicas);
  }

  /**
   * The replicas without those that a reassignment adds, as Kafka's metrics count them. It exceeds
   * the ISR while there is an ELR, whose members have dropped out.
   */
  int replicationFactor() {
    return Math.min(minIsrCap, replicas.size());
  }

  int requiredSize(int minInSyncReplicas) {
    int minIsr = Math.min(minInSyncReplicas, minIsrCap);
    return quorum == null ? minIsr : Math.max(minIsr, quorum.minIsr());
  }

  /** How far the topic's rule lets the high watermark move; may be below it. */
  long committableEnd(long ownEndOffset, long leaderEndOffset, long epochStartOffset, int minIsr) {
    long end = ownEndOffset;
    if (!isAlone() && (quorum == null || quorum.isDraining())) {
      end = smallestEnd(end, leaderEndOffset, context.clock().monotonicMs());
    }
    if (quorum == null) {
      return end;
    }
    end = quorum.endOffset(end, Math.min(minIsr, minIsrCap));
    // Until the epoch marker commits, a log without the older records can still win an election.
    return end > epochStartOffset ? end : ReplicaProgress.UNKNOWN;
  }

  /** Whether the topic is leaving quorum commit and the maximal ISR holds {@code endOffset}. */
  boolean isDrainedTo(long endOffset) {
    return quorum != null && quorum.isDraining() && quorum.isIsrAt(endOffset);
  }

  /**
   * How far all have it on whom the high watermark waits: the maximal ISR, and who is outside it
   * but keeps up and may come in any moment, so that it need not chase the high watermark.
   *
   * @param ownEndOffset of what the leader itself holds for good
   * @param leaderEndOffset the leader's log end offset, which followers are measured by
   */
  long smallestEnd(long ownEndOffset, long leaderEndOffset, long nowMs) {
    long smallest = ownEndOffset;
    for (ReplicaProgress follower : followers) {
      if (follower.endOffset() < smallest && isWaitedFor(follower, leaderEndOffset, nowMs)) {
        smallest = follower.endOffset();
      }
    }
    return smallest;
  }

  /**
   * The smallest log start offset of the leader and its followers on living brokers; -1 while one
   * of them has not told its own. Electable followers count even when they are down; under min ISR
   * any follower may be in the ELR.
   */
  long smallestStart(long ownStartOffset, boolean underMinIsr) {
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
   * A follower with a lower log start offset stays out of the ISR: as leader it would serve deleted
   * records.
   */
  void requireLogStart(long offset) {
    requiredLogStart = offset;
  }

  long requiredLogStart() {
    return requiredLogStart;
  }

  private boolean isWaitedFor(ReplicaProgress follower, long leaderEndOffset, long nowMs) {
    return follower.isInMaximalIsr()
        || (follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs) && isEligible(follower));
  }

  private boolean isEligible(ReplicaProgress follower) {
    return follower.brokerEpoch() != ReplicaProgress.UNKNOWN
        && context.brokers().isEligible(follower.brokerId(), follower.brokerEpoch());
  }

  /** In-sync followers that hold {@code offset}, in the order of the ISR (KIP-392). */
  List<Integer> holdersOf(long offset) {
    return committed.stream()
        .filter(
            broker -> {
              ReplicaProgress progress = progressOf(broker);
              return progress != null
                  && progress.endOffset() >= offset
                  && progress.logStartOffset() <= offset;
            })
        .toList();
  }

  // --- changes ---

  /**
   * Proposes a follower, if it may come in: it has reached the high watermark and the start of the
   * leader's epoch, its log is proven to match, and its broker is unfenced with the registration
   * under which it fetched.
   */
  void maybeAdd(
      ReplicaProgress follower,
      long highWatermark,
      long epochStartOffset,
      long leaderEndOffset,
      long nowMs) {
    if (proposed == null
        && !follower.isInMaximalIsr()
        && nowMs >= refusedUntilMs
        && follower.logStartOffset() >= requiredLogStart
        && follower.endOffset() >= epochStartOffset
        && leaderEndOffset - follower.endOffset() <= context.lag().offsetsMax()
        && isEligible(follower)
        && isNearAndProven(follower, highWatermark, nowMs)) {
      List<Integer> wanted = new ArrayList<>(committed);
      wanted.add(follower.brokerId());
      Probe.ISR_GROWS.reached();
      LOG.info(
          "[Partition {}] Proposing ISR {} instead of {}: {} has caught up",
          id,
          wanted,
          committed,
          follower);
      transitionToProposed(wanted);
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

  /** If it is not, this starts the comparison that may prove it. */
  private boolean isProven(ReplicaProgress follower) {
    return follower.proof().admits(follower.endOffset())
        || !owner.compareBeforeJoining(follower.proof());
  }

  /**
   * As {@link #maybeAdd} for the first that may come in without another fetch, because it is caught
   * up all the while: what stood in its way is gone. One that lags would come and go in turns.
   */
  void maybeAddAny(long highWatermark, long epochStartOffset, long leaderEndOffset, long nowMs) {
    long before = proposalNumber;
    for (ReplicaProgress follower : followers) {
      if (proposalNumber != before) {
        return; // the answer may have come already, and moved the high watermark
      }
      if (!follower.awaitsFencing() && follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs)) {
        maybeAdd(follower, highWatermark, epochStartOffset, leaderEndOffset, nowMs);
      }
    }
  }

  /** The leader's log was this long and is longer now. */
  void onLeaderEnd(long endOffsetBefore) {
    for (ReplicaProgress follower : followers) {
      follower.onLeaderEnd(
          endOffsetBefore, context.contacts().lastFetchMs(follower.brokerId(), id));
    }
  }

  /** Proposes to take out those that have not kept up for the lag time. */
  void maybeRemoveLaggards(long leaderEndOffset, long nowMs) {
    if (quorum != null) {
      quorum.onLagCheck();
    }
    if (proposed != null) {
      return;
    }
    List<Integer> wanted = new ArrayList<>(committed);
    StringBuilder laggards = new StringBuilder();
    for (ReplicaProgress follower : followers) {
      if (follower.isInMaximalIsr()
          && !follower.isCaughtUp(leaderEndOffset, context.lag(), nowMs)) {
        wanted.remove(Integer.valueOf(follower.brokerId()));
        laggards.append(laggards.isEmpty() ? "" : ", ").append(follower);
      }
    }
    if (wanted.size() < committed.size()) {
      Probe.ISR_SHRINKS.reached();
      LOG.info(
          "[Partition {}] Proposing ISR {} instead of {}: behind {} for too long: {}",
          id,
          wanted,
          committed,
          leaderEndOffset,
          laggards);
      transitionToProposed(wanted);
    }
  }

  private void transitionToProposed(List<Integer> wanted) {
    proposed = List.copyOf(wanted);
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
            (error, state) -> onReply(number, error, state));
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

  private void onReply(long number, Errors error, @Nullable CommittedIsr state) {
    if (number != proposalNumber || proposed == null) {
      return; // newer metadata came first
    }
    switch (IsrVerdict.of(error)) {
      case COMMITTED -> onAccepted(number, state);
      case ABANDON -> {
        Probe.ISR_REFUSED.reached();
        LOG.info("[Partition {}] ISR {} was refused: {}", id, proposed, error);
        refusedUntilMs = context.clock().monotonicMs() + REFUSED_PAUSE_MS;
        transitionToCommittedAgain();
      }
      case RETRY -> {
        Probe.ISR_UNKNOWN.reached();
        context.timers().schedule(RETRY_PAUSE_MS, () -> send(number));
      }
      case AWAIT_METADATA -> awaitMetadata(number, error);
    }
  }

  private void onAccepted(long number, @Nullable CommittedIsr state) {
    // A response that skips partition epochs would hide their changes, such as a new replica.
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
    committed = realOnes(state.isr());
    transitionToCommittedAgain();
  }

  private void awaitMetadata(long number, Errors error) {
    Probe.ISR_AWAITS_METADATA.reached();
    LOG.info(
        "[Partition {}] ISR {} waits for newer metadata than partition epoch {}: {}",
        id,
        proposed,
        partitionEpoch,
        error);
    context.timers().schedule(METADATA_PAUSE_MS, () -> send(number));
  }

  private void transitionToCommittedAgain() {
    proposed = null;
    proposalNumber++;
    markMaximal();
    owner.onInSyncSetChanged();
  }
}
