package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.isr.BrokerRegistry;
import dev.tidemark.replica.isr.CommittedIsr;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.FollowerContacts;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.IsrMember;
import dev.tidemark.replica.isr.IsrProposal;
import dev.tidemark.replica.isr.IsrProposals;
import dev.tidemark.replica.isr.JoinHold;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualTimers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class IsrStateTest {
  private static final LogId ID = new LogId("events", 0, new Uuid(1, 2));
  private static final long LAG_MS = 1000;
  private static final int BROKER_EPOCH = 50;

  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final VirtualTimers timers = new VirtualTimers(clock);
  private final Set<Integer> ineligible = new HashSet<>();
  private final List<IsrProposal> proposals = new ArrayList<>();
  private final List<IsrProposals.Reply> replies = new ArrayList<>();
  private final FollowerContacts contacts = new FollowerContacts();
  private boolean answersAtOnce;
  private int changes;
  private IsrState isr;

  @BeforeEach
  void leadThreeReplicas() {
    BrokerRegistry brokers =
        new BrokerRegistry() {
          @Override
          public boolean isEligible(int brokerId, long brokerEpoch) {
            return !ineligible.contains(brokerId) && brokerEpoch == BROKER_EPOCH;
          }

          @Override
          public boolean isAlive(int brokerId) {
            return !ineligible.contains(brokerId);
          }

          @Override
          public long ownEpoch() {
            return 49;
          }
        };
    ReplicaContext context =
        new ReplicaContext(
            1,
            new HeldBackground(),
            timers,
            clock,
            (proposal, reply) -> {
              proposals.add(proposal);
              if (answersAtOnce) {
                List<Integer> wanted = proposal.isr().stream().map(IsrMember::brokerId).toList();
                reply.onReply(
                    Errors.NONE, new CommittedIsr(4, proposal.partitionEpoch() + 1, wanted));
              } else {
                replies.add(reply);
              }
            },
            brokers,
            Checkpoints.NONE,
            new LagRule(LAG_MS, Long.MAX_VALUE),
            contacts,
            0);
    isr = new IsrState(ID, context, () -> changes++);
    isr.transitionToEpoch(state(7, List.of(1, 2, 3), List.of(1, 2)), now());
  }

  private static CommittedPartition state(
      int partitionEpoch, List<Integer> replicas, List<Integer> isr) {
    return new CommittedPartition(1, 4, partitionEpoch, replicas, isr);
  }

  private long now() {
    return clock.monotonicMs();
  }

  private void fetch(int follower, long offset, long leaderEnd) {
    recordFetch(follower, offset, leaderEnd);
    isr.maybeExpand(isr.progressOf(follower), 0, 0, leaderEnd, now());
  }

  private void recordFetch(int follower, long offset, long leaderEnd) {
    contacts.recordFetch(follower, ID, now());
    isr.progressOf(follower)
        .onFetch(
            new FollowerFetch(follower, BROKER_EPOCH, 4, offset, 4, 0, 0, 1000, true),
            leaderEnd,
            now());
  }

  private void respond(Errors error, CommittedIsr committed) {
    replies.remove(0).onReply(error, committed);
  }

  private void respond(Errors error) {
    respond(error, null);
  }

  @Test
  void aProposalNamesBothEpochsAndTheRegistrationOfEachMember() {
    fetch(3, 10, 10);
    assertThat(proposals)
        .containsExactly(
            new IsrProposal(
                ID,
                4,
                7,
                List.of(
                    new IsrMember(1, 49), new IsrMember(2, -1), new IsrMember(3, BROKER_EPOCH))));
  }

  @Test
  void aProposedMemberHoldsBackTheHighWatermarkBeforeItIsCommitted() {
    fetch(2, 10, 10);
    fetch(3, 5, 10);
    assertThat(isr.proposed()).containsExactly(1, 2, 3);
    assertThat(isr.committed()).containsExactly(1, 2);
    assertThat(isr.minEndOffset(10, 10, now())).isEqualTo(5);
  }

  @Test
  void aMemberHoldsBackTheHighWatermarkUntilItsRemovalIsCommitted() {
    fetch(2, 5, 10);
    timers.advanceMs(LAG_MS + 1);
    isr.maybeShrink(10, now());
    assertThat(proposals.get(0).isr()).extracting(IsrMember::brokerId).containsExactly(1);
    assertThat(isr.minEndOffset(10, 10, now())).isEqualTo(5);

    respond(Errors.NONE, new CommittedIsr(4, 8, List.of(1)));
    assertThat(isr.committed()).containsExactly(1);
    assertThat(isr.partitionEpoch()).isEqualTo(8);
    assertThat(isr.minEndOffset(10, 10, now())).isEqualTo(10);
    assertThat(changes)
        .isEqualTo(1); // KAFKA-13091: the owner is notified to recompute the high watermark
  }

  @Test
  void onlyOneProposalIsInFlight() {
    fetch(3, 10, 10);
    timers.advanceMs(LAG_MS + 1);
    isr.maybeShrink(20, now());
    fetch(3, 20, 20);
    assertThat(proposals).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"OPERATION_NOT_ATTEMPTED", "INELIGIBLE_REPLICA"})
  void aRejectionWithdrawsTheProposalAndTheNextOneBacksOff(Errors error) {
    fetch(3, 5, 10);
    respond(error);
    assertThat(isr.proposed()).isNull();
    assertThat(changes).isEqualTo(1);
    fetch(3, 10, 10);
    assertThat(proposals).hasSize(1);
    timers.advanceMs(IsrState.REJECTED_BACKOFF_MS);
    fetch(3, 10, 10);
    assertThat(proposals).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "NOT_CONTROLLER",
        "REQUEST_TIMED_OUT",
        "NETWORK_EXCEPTION",
        "STALE_BROKER_EPOCH",
        "UNKNOWN_SERVER_ERROR"
      })
  void anInconclusiveResponseIsFollowedByTheSameProposal(Errors error) {
    fetch(3, 5, 10);
    respond(error);
    assertThat(isr.proposed()).containsExactly(1, 2, 3);
    assertThat(isr.minEndOffset(10, 10, now())).isLessThanOrEqualTo(5);
    assertThat(proposals).hasSize(1);
    timers.advanceMs(IsrState.RETRY_BACKOFF_MS);
    assertThat(proposals).hasSize(2);
    assertThat(proposals.get(1)).isEqualTo(proposals.get(0));
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "INVALID_UPDATE_VERSION",
        "FENCED_LEADER_EPOCH",
        "UNKNOWN_TOPIC_OR_PARTITION",
        "UNKNOWN_TOPIC_ID",
        "INVALID_REQUEST",
        "NEW_LEADER_ELECTED"
      })
  void afterAStaleEpochErrorTheLeaderWaitsForMetadata(Errors error) {
    fetch(3, 5, 10);
    respond(error);
    timers.advanceMs(IsrState.RETRY_BACKOFF_MS);
    assertThat(proposals).hasSize(1);
    assertThat(isr.proposed()).containsExactly(1, 2, 3);

    assertThat(isr.onMetadata(state(9, List.of(1, 2, 3), List.of(1, 2)), now())).isTrue();
    assertThat(isr.proposed()).isNull();
    timers.advanceMs(IsrState.METADATA_WAIT_MS);
    assertThat(proposals).hasSize(1); // the old proposal's timer does nothing
  }

  @Test
  void theProposalIsResentIfTheMetadataNeverArrives() {
    fetch(3, 10, 10);
    respond(Errors.INVALID_UPDATE_VERSION);
    timers.advanceMs(IsrState.METADATA_WAIT_MS);
    assertThat(proposals).hasSize(2);
  }

  @Test
  void aResponseThatArrivesAfterNewerMetadataIsIgnored() {
    fetch(3, 10, 10);
    isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1, 2, 3)), now());
    respond(Errors.NONE, new CommittedIsr(4, 8, List.of(1, 2)));
    assertThat(isr.committed()).containsExactly(1, 2, 3);
    assertThat(changes).isZero();
  }

  @Test
  void metadataThatIsNotNewerChangesNothing() {
    fetch(3, 10, 10);
    respond(Errors.NONE, new CommittedIsr(4, 8, List.of(1, 2, 3)));
    assertThat(isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1)), now())).isFalse();
    assertThat(isr.onMetadata(state(7, List.of(1, 2, 3), List.of(1)), now())).isFalse();
    assertThat(isr.committed()).containsExactly(1, 2, 3);
  }

  @Test
  void aResponseForAnotherLeaderEpochIsNotApplied() {
    fetch(3, 10, 10);
    respond(Errors.NONE, new CommittedIsr(5, 9, List.of(2, 3)));
    assertThat(isr.committed()).containsExactly(1, 2);
    assertThat(isr.proposed()).isNotNull();
  }

  @Test
  void aCaughtUpFollowerOfAnIdlePartitionStaysInTheIsr() {
    // KAFKA-7152
    fetch(2, 10, 10);
    timers.advanceMs(100 * LAG_MS);
    isr.maybeShrink(10, now());
    assertThat(proposals).isEmpty();
  }

  @Test
  void aFollowerThatReachesTheLogEndOfItsLastFetchIsCaughtUp() {
    for (long i = 1; i < 20; i++) {
      fetch(2, 10 * (i - 1), 10 * i);
      timers.advanceMs(LAG_MS / 2);
      isr.maybeShrink(10 * i + 5, now());
    }
    assertThat(proposals).isEmpty();
    timers.advanceMs(LAG_MS / 2);
    fetch(2, 181, 200); // it fetches, but falls behind
    timers.advanceMs(LAG_MS / 2 + 1);
    isr.maybeShrink(200, now());
    assertThat(proposals).hasSize(1);
  }

  @Test
  void theLagClockOfAFollowerStartsWithTheLeader() {
    // apache/fluss#3698
    clock.advanceMs(50 * LAG_MS);
    isr.transitionToEpoch(new CommittedPartition(1, 5, 8, List.of(1, 2, 3), List.of(1, 2)), now());
    timers.advanceMs(LAG_MS);
    isr.maybeShrink(10, now());
    assertThat(proposals).isEmpty();
    timers.advanceMs(1);
    isr.maybeShrink(10, now());
    assertThat(proposals).hasSize(1);
  }

  @Test
  void aFollowerThatKeepsPaceIsAwaitedBrieflyUnlessItIsIneligible() {
    // KAFKA-15021
    fetch(2, 30, 30);
    recordFetch(3, 10, 20);
    recordFetch(3, 20, 30); // it has what the leader had at its previous fetch
    isr.maybeHoldFor(isr.progressOf(3), 30, now(), () -> changes++);
    assertThat(isr.minEndOffset(30, 30, now())).isEqualTo(20);
    ineligible.add(3);
    assertThat(isr.minEndOffset(30, 30, now())).isEqualTo(30);
    ineligible.remove(3);
    assertThat(isr.minEndOffset(30, 30, now())).isEqualTo(20);
    timers.advanceMs(JoinHold.MIN_MS);
    assertThat(isr.minEndOffset(30, 30, now())).isEqualTo(30);
    assertThat(changes).isEqualTo(1);
  }

  @Test
  void minIsrUsesTheCommittedIsrAndIsCappedByTheReplicaCount() {
    fetch(3, 10, 10);
    assertThat(isr.proposed()).hasSize(3);
    assertThat(isr.isUnderMinIsr(3)).isTrue();
    assertThat(isr.isUnderMinIsr(2)).isFalse();
    isr.onMetadata(state(8, List.of(1, 2), List.of(1, 2)), now());
    assertThat(isr.isUnderMinIsr(3)).isFalse();
  }

  @Test
  void aBrokerThatIsNotAReplicaIsIgnored() {
    // KAFKA-9672
    isr.onMetadata(state(8, List.of(1, 3), List.of(1, 2, 9)), now());
    assertThat(isr.committed()).containsExactly(1);
    assertThat(isr.progressOf(2)).isNull();
    assertThat(isr.isUnderMinIsr(2)).isTrue();
    assertThat(isr.minEndOffset(10, 10, now())).isEqualTo(10);
  }

  @Test
  void aNewEpochResetsTheFollowerStates() {
    fetch(2, 10, 10);
    isr.transitionToEpoch(
        new CommittedPartition(1, 6, 9, List.of(1, 2, 3), List.of(1, 2, 3)), now());
    assertThat(isr.progressOf(2).endOffset()).isEqualTo(-1);
    assertThat(isr.minEndOffset(10, 10, now())).isEqualTo(-1);
  }

  @Test
  void onlyInSyncFollowersThatHoldTheOffsetAreOfferedToReaders() {
    // KAFKA-14372
    ineligible.add(3);
    fetch(2, 10, 20);
    fetch(3, 20, 20);
    assertThat(isr.followersWithOffset(10)).containsExactly(2);
    assertThat(isr.followersWithOffset(11)).isEmpty();
  }

  @Test
  void aFollowerOfAnIdlePartitionIsCaughtUpAsOfItsBrokersLastFetch() {
    fetch(2, 10, 10);
    timers.advanceMs(50 * LAG_MS);
    contacts.recordFetch(2, Share.ALL, now());
    timers.advanceMs(LAG_MS);
    isr.onLeaderAppend(10);
    isr.maybeShrink(20, now());
    assertThat(proposals).isEmpty();
    contacts.recordFetch(
        2, Share.ALL, now()); // it fetches other partitions, and no longer this one
    isr.onLeaderAppend(20);
    timers.advanceMs(1);
    isr.maybeShrink(30, now());
    assertThat(proposals).hasSize(1);
  }

  @Test
  void aFollowerThatBecomesEligibleJoinsWithoutAnotherFetch() {
    ineligible.add(3);
    fetch(3, 10, 10);
    isr.maybeExpandWithAny(10, 0, 10, now());
    assertThat(proposals).isEmpty();
    ineligible.remove(3);
    isr.maybeExpandWithAny(10, 0, 10, now());
    assertThat(isr.proposed()).containsExactly(1, 2, 3);
  }

  @Test
  void aLaggingFollowerDoesNotRejoinWithoutAnotherFetch() {
    fetch(2, 5, 10);
    timers.advanceMs(LAG_MS + 1);
    isr.maybeShrink(10, now());
    respond(Errors.NONE, new CommittedIsr(4, 8, List.of(1)));
    isr.maybeExpandWithAny(5, 0, 10, now());
    assertThat(proposals).hasSize(1);
  }

  @Test
  void followersJoinOneAtATimeWithoutAFetch() {
    ineligible.addAll(List.of(2, 3));
    isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1)), now());
    fetch(2, 10, 10);
    fetch(3, 10, 10);
    ineligible.clear();
    answersAtOnce = true;
    isr.maybeExpandWithAny(10, 0, 10, now());
    assertThat(isr.committed()).containsExactly(1, 2);
    assertThat(proposals).hasSize(1);
  }

  @Test
  void aClosedIsrStateIgnoresResponses() {
    fetch(3, 10, 10);
    isr.stop();
    respond(Errors.NONE, new CommittedIsr(4, 8, List.of(1, 2, 3)));
    assertThat(changes).isZero();
  }

  @Test
  void aRejectionThatArrivesAsMetadataAlsoDelaysTheNextProposal() {
    fetch(3, 5, 10);
    isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1, 2)), now());

    fetch(3, 10, 10);
    assertThat(proposals).hasSize(1);
    timers.advanceMs(IsrState.REJECTED_BACKOFF_MS);
    fetch(3, 10, 10);
    assertThat(proposals).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOwnerLearnsOfTheEndOfABackoffSinceAnIdleFollowerSendsNothing(boolean stops) {
    fetch(3, 10, 10);
    isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1, 2)), now());
    if (stops) {
      isr.stop();
    }

    timers.advanceMs(IsrState.REJECTED_BACKOFF_MS);

    assertThat(changes).isEqualTo(stops ? 0 : 1);
  }

  @Test
  void aMoveThatAnIsrResponseCompletedRaisesTheCapOfMinIsr() {
    List<Integer> all = List.of(1, 2, 3);
    CommittedPartition moving = new CommittedPartition(1, 4, 8, all, List.of(1, 2), 2);
    isr.onMetadata(moving, now());
    fetch(3, 10, 10);
    respond(Errors.NONE, new CommittedIsr(4, 9, all));

    isr.onMetadata(state(9, all, all), now());
    isr.onMetadata(moving, now());

    assertThat(isr.isAtMinIsr(3)).isTrue();
  }

  @Test
  void aFollowerThatTheControllerRemovedIsNotProposedBeforeItsFencingCanHaveArrived() {
    fetch(2, 10, 10);
    isr.onMetadata(state(8, List.of(1, 2, 3), List.of(1)), now());
    isr.maybeExpandWithAny(10, 0, 10, now());
    assertThat(proposals).isEmpty();

    isr.stopAwaitingFencing();
    isr.maybeExpandWithAny(10, 0, 10, now());
    assertThat(isr.proposed()).containsExactly(1, 2);
  }

  @Test
  void aResponseThatSkipsPartitionEpochsDoesNotHideANewReplica() {
    timers.advanceMs(LAG_MS + 1);
    isr.maybeShrink(10, now());
    respond(Errors.NONE, new CommittedIsr(4, 9, List.of(1)));

    isr.onMetadata(state(9, List.of(1, 2, 3, 4), List.of(1)), now());
    assertThat(isr.committed()).containsExactly(1);
    assertThat(isr.progressOf(4)).isNotNull();
  }
}
