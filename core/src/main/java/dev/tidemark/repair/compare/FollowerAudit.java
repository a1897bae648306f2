package dev.tidemark.repair.compare;

import dev.tidemark.env.Shard;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.log.common.LogId;
import dev.tidemark.repair.compare.ReplicaDifference.State;
import dev.tidemark.replica.MatchedRange;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * A leader's comparison of one follower, and the resulting repair. It repeats until the logs match,
 * or the leader epoch or the follower's {@link FollowerProof} ends.
 *
 * <table>
 *   <caption>How a difference is resolved</caption>
 *   <tr><th>Majority</th><th>Action</th></tr>
 *   <tr><td>with the leader</td><td>the follower withdraws from ISR and ELR, and then truncates</td></tr>
 *   <tr><td>with the follower, or any if only the leader contradicts itself</td><td>the leader withdraws, and is audited by its successor</td></tr>
 *   <tr><td>none</td><td>the follower withdraws</td></tr>
 * </table>
 *
 * <p>A withdrawal ends the leader epoch, and with it the audit. The next audit finds the difference
 * again when the replica is about to rejoin, so only its verified offset must be stored.
 */
final class FollowerAudit {
  private static final long INITIAL_BACKOFF_MS = 250;
  private static final long MAX_BACKOFF_MS = 15_000;
  private static final long COPY_WAIT_MS = 1_000;

  /** The reason for an audit, which determines its range and throttling. */
  enum Purpose {
    /** Compares the range that the follower has not verified, before it joins the ISR. */
    JOIN(2_000),
    /** Compares the range that either replica has not verified. */
    RECENT(60_000),
    /** Compares the whole log. */
    FULL(600_000);

    /** How long it waits for the cleaners before it skips a compacted range. */
    final long patienceMs;

    Purpose(long patienceMs) {
      this.patienceMs = patienceMs;
    }
  }

  /** The services that an audit needs from its shard. */
  interface Owner {
    Shard shard();

    PeerLane lane(int brokerId, Purpose purpose);

    Differences differences();

    /** The partition's metadata; null if it was deleted. */
    @Nullable PartitionRegistration state(LogId id);

    /** Withdraws the leader and {@code peers} from the ISR and ELR. */
    void withdraw(LogId id, int leaderEpoch, List<Integer> peers);

    /** See {@link HigherStart#INCOMPLETE}. */
    boolean lacksRecords(PartitionLeader leader, FollowerProof follower);

    /** A follower that lacked records has emptied its log to copy it again. */
    void onCopyStarted(LogId id, int brokerId);

    void onMarksChanged(LogId id);

    /** A full pass has found no difference and skipped nothing. */
    void onWholeLogMatched(PartitionLeader leader);

    void onEnded(FollowerProof follower, Purpose purpose);
  }

  private final Owner owner;
  private final PartitionLeader leader;
  private final FollowerProof follower;
  private final Purpose purpose;
  private final LogId id;
  private long backoffMs = INITIAL_BACKOFF_MS;
  private long reliedOnEndOffset = -1;
  private boolean hasAdmitted;

  /** The log start offset of a follower that was told to copy what it lacks, or -1. */
  private long discardedStartOffset = -1;

  FollowerAudit(Owner owner, PartitionLeader leader, FollowerProof follower, Purpose purpose) {
    this.owner = owner;
    this.leader = leader;
    this.follower = follower;
    this.purpose = purpose;
    this.id = leader.log().id();
  }

  void start() {
    if (!leader.isCurrent(follower) || !owner.lacksRecords(leader, follower)) {
      compare();
    } else if (mayCopyAgain()) {
      copyAgain();
    } else {
      backoffMs = COPY_WAIT_MS;
      retry(this::start);
    }
  }

  /**
   * Waits for in-sync followers that may confirm the higher start, and for a replica that min ISR
   * would need.
   */
  private boolean mayCopyAgain() {
    List<FollowerProof> all = leader.followerProofs();
    return all.stream()
            .noneMatch(one -> isInSync(one) && leader.followerStartOffset(one.brokerId()) < 0)
        && !(isInSync(follower) && leader.isAtMinIsr() && leader.isUnderReplicated());
  }

  /**
   * Needs no vote, since the leader has the missing records. The follower keeps its others as a
   * lost tail.
   */
  private void copyAgain() {
    long offset = leader.log().logStartOffset();
    follower.transitionToDifferent(offset);
    owner.differences().put(id, follower.brokerId(), offset, State.REPAIRING);
    // Its last Fetch may predate a Discard, so the generation must come with its present start.
    call(
        follower,
        new PeerCall.Digest(DigestQuery.ofBatches(offset, offset + 1, offset + 1)),
        reply -> {
          if (reply.digest().status() != Status.DELETED || !leader.isCurrent(follower)) {
            retry(this::start);
          } else if (mayBeElectable(follower)) {
            call(follower, new PeerCall.Differs(offset, true), any -> retry(this::start));
          } else {
            discardedStartOffset = reply.digest().logStartOffset();
            discard(new PeerCall.Discard(offset, reply.generation()));
          }
        });
  }

  private void compare() {
    long startOffset =
        switch (purpose) {
          case JOIN -> follower.unprovenOffset();
          case RECENT -> Math.min(follower.unprovenOffset(), leader.marks().verifiedOffset());
          case FULL -> 0;
        };
    long followerEnd = leader.followerEndOffset(follower.brokerId());
    long endOffset = purpose == Purpose.JOIN ? followerEnd : leader.highWatermark();
    // No offset is reported as stable if the range ends below the high watermark, since the range
    // may then lack the transaction markers on which the last stable offset depends.
    long stableOffset = endOffset < leader.highWatermark() ? 0 : leader.lastStableOffset();
    new Comparison(
            leader,
            follower,
            owner.lane(follower.brokerId(), purpose),
            owner.shard(),
            startOffset,
            endOffset,
            purpose.patienceMs,
            outcome -> {
              if (!leader.isCurrent(follower)) {
                end();
                return;
              }
              switch (outcome) {
                case Comparison.Match match -> {
                  // What a joining follower skips stays unverified, and so is compared soon.
                  boolean verifies = match.isComplete() || purpose != Purpose.JOIN;
                  onMatch(
                      new MatchedRange(
                          startOffset,
                          match.startOffset(),
                          endOffset,
                          verifies ? stableOffset : 0));
                  if (purpose == Purpose.FULL && match.isComplete()) {
                    owner.onWholeLogMatched(leader);
                  }
                }
                case Comparison.Difference difference -> onDifference(difference);
                case Comparison.Failure failure -> onFailure(failure);
              }
            })
        .start();
  }

  private void onMatch(MatchedRange range) {
    leader.marks().onMatch(range);
    owner.onMarksChanged(id);
    for (int brokerId : List.of(leader.brokerId(), follower.brokerId())) {
      owner.differences().onRead(id, brokerId, range.startOffset(), leader.log().logStartOffset());
    }
    call(follower, new PeerCall.Confirm(range), reply -> {});
    end();
    if (purpose == Purpose.JOIN && follower.isCoveredFrom(range.startOffset())) {
      owner.differences().onProven(id, follower.brokerId());
      leader.onProven(follower);
    }
  }

  private void onFailure(Comparison.Failure failure) {
    if (failure.status() == Status.UNSUPPORTED) {
      follower.setVerifiedOffset(FollowerFetch.NOT_COMPARABLE);
      end();
      return;
    }
    if (failure.status() == Status.DAMAGED) {
      int brokerId = failure.brokerId() < 0 ? leader.brokerId() : failure.brokerId();
      owner.differences().put(id, brokerId, failure.offset(), State.UNREADABLE);
    }
    retry(this::start);
  }

  private void onDifference(Comparison.Difference difference) {
    follower.transitionToDifferent(difference.offset());
    new Arbitration(
            leader,
            follower,
            difference,
            brokerId -> owner.lane(brokerId, Purpose.RECENT),
            owner.shard(),
            verdict -> {
              follower.releaseCompaction();
              if (!leader.isCurrent(follower)) {
                end();
              } else if (verdict.loser() == Arbitration.Loser.LEADER) {
                stepDown(difference, verdict);
              } else {
                correctFollower(difference, verdict);
              }
            })
        .checkNextVoter();
  }

  private void correctFollower(Comparison.Difference difference, Arbitration.Verdict verdict) {
    long offset = difference.offset();
    boolean hasMajority = verdict.loser() == Arbitration.Loser.FOLLOWER;
    owner
        .differences()
        .put(id, follower.brokerId(), offset, hasMajority ? State.REPAIRING : State.NO_MAJORITY);
    if (hasMajority && !mayBeElectable(follower) && haveCopies(verdict)) {
      discard(new PeerCall.Discard(offset, difference.reply().generation()));
    } else {
      call(follower, new PeerCall.Differs(offset, true), reply -> retry(this::start));
    }
  }

  /**
   * Whether a majority has the committed records that the follower would discard. A voter may be
   * far behind, and the leader would then have the only copy. Call once the follower is not
   * electable, since later commits do not rely on it.
   */
  private boolean haveCopies(Arbitration.Verdict verdict) {
    if (reliedOnEndOffset < 0) {
      reliedOnEndOffset =
          Math.min(
              leader.followerEndOffset(follower.brokerId()), Comparison.committedEndOffset(leader));
    }
    long copies =
        verdict.withLeader().stream()
            .filter(voter -> leader.followerEndOffset(voter.brokerId()) >= reliedOnEndOffset)
            .count();
    return verdict.tally().isMajority(copies + 1);
  }

  /**
   * Tells the follower to truncate, and retries until it replies. The follower must not rejoin the
   * ISR while a Discard may still reach it; a reply proves that any copies still in flight will be
   * ignored.
   */
  private void discard(PeerCall.Discard request) {
    follower.setAwaitsDiscard(true);
    call(
        follower,
        request,
        reply -> {
          follower.setAwaitsDiscard(!reply.hasArrived());
          retry(reply.hasArrived() ? this::start : () -> discard(request));
        });
  }

  /**
   * Withdraws this leader, which a majority or its own log has contradicted. The follower's side
   * counts as the majority in both cases. The successor must belong to that majority, so the
   * majority first joins the ISR until it can elect one by itself.
   */
  private void stepDown(Comparison.Difference difference, Arbitration.Verdict verdict) {
    long offset = difference.offset();
    leader.marks().onDifference(offset);
    owner.onMarksChanged(id);
    owner.differences().put(id, leader.brokerId(), offset, State.REPAIRING);

    // A replica that lost an earlier dispute for lack of a majority still reports that it differs,
    // which would put it behind the outvoted replicas in the election.
    List<FollowerProof> majority = verdict.withFollower();
    DigestQuery query = difference.query();
    MatchedRange agreed = new MatchedRange(offset, query.startOffset(), query.endOffset(), 0);
    for (FollowerProof one : majority) {
      owner.differences().remove(id, one.brokerId());
      call(one, new PeerCall.Confirm(agreed), reply -> {});
    }

    long inSync = majority.stream().filter(this::isInSync).count();
    if (inSync > 0 && canElectSuccessor(verdict)) {
      withdrawWith(verdict.withLeader(), 0, offset);
    } else {
      majority.stream()
          .filter(one -> !isInSync(one))
          .limit(leader.commitSlack() + 1 - inSync)
          .forEach(leader::onProven);
      hasAdmitted = true;
    }
    retry(this::start);
  }

  /**
   * An election needs slack + 1 members of the ISR and ELR. With fewer, the controller compares all
   * logs, which counts as an unclean election and waits for any replica that is away.
   */
  private boolean canElectSuccessor(Arbitration.Verdict verdict) {
    PartitionRegistration state = owner.state(id);
    int[] elr = state == null ? Replicas.NONE : state.elr;
    long members =
        verdict.withFollower().stream()
            .filter(one -> isInSync(one) || Replicas.contains(elr, one.brokerId()))
            .count();
    boolean mayGainMembers = !hasAdmitted && members < verdict.withFollower().size();
    return members > leader.commitSlack() || (!mayGainMembers && verdict.hasAllVotes());
  }

  private boolean isInSync(FollowerProof replica) {
    return leader.inSyncReplicas().contains(replica.brokerId());
  }

  /**
   * Withdraws this leader together with the followers that match it. Those followers are first told
   * of the difference, one at a time, so that they lower their verified offsets.
   */
  private void withdrawWith(List<FollowerProof> outvoted, int next, long offset) {
    if (next < outvoted.size()) {
      call(
          outvoted.get(next),
          new PeerCall.Differs(offset, false),
          reply -> withdrawWith(outvoted, next + 1, offset));
    } else if (leader.isCurrent(follower)) {
      leader.marks().onDifference(offset);
      int epoch = leader.leaderEpoch();
      List<Integer> peers = outvoted.stream().map(FollowerProof::brokerId).toList();
      leader.afterCheckpoint(() -> owner.withdraw(id, epoch, peers));
    }
  }

  /**
   * Whether the replica may be in the ISR or ELR. Assumes that it is while the metadata lags behind
   * the leader's own ISR changes, since the ELR is known only from the metadata.
   */
  private boolean mayBeElectable(FollowerProof replica) {
    PartitionRegistration state = owner.state(id);
    int brokerId = replica.brokerId();
    return state == null
        || state.partitionEpoch != leader.partitionEpoch()
        || Replicas.contains(state.isr, brokerId)
        || Replicas.contains(state.elr, brokerId)
        || leader.proposedInSyncReplicas().contains(brokerId);
  }

  private void call(
      FollowerProof to, PeerCall.Operation operation, Consumer<PeerCall.Result> callback) {
    Purpose lanePurpose = operation instanceof PeerCall.Confirm ? purpose : Purpose.JOIN;
    owner
        .lane(to.brokerId(), lanePurpose)
        .call(
            leader,
            operation,
            0,
            (_, reply) -> {
              if (reply.hasArrived()) {
                to.setVerifiedOffset(reply.verifiedOffset());
              }
              callback.accept(reply);
            });
  }

  private void retry(Runnable step) {
    owner
        .shard()
        .timers()
        .schedule(
            backoffMs,
            () -> {
              if (leader.isCurrent(follower)) {
                step.run();
              } else {
                end();
              }
            });
    backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
  }

  private void end() {
    // Only a lower start shows that the follower has not ignored the Discard.
    long startOffset = leader.followerStartOffset(follower.brokerId());
    if (startOffset >= 0 && startOffset < discardedStartOffset) {
      owner.onCopyStarted(id, follower.brokerId());
    }
    owner.onEnded(follower, purpose);
  }
}
