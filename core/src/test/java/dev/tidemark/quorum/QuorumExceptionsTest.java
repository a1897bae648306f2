package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Reply;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exceptions from a voter's ports. The server stops for one that no event catches. */
class QuorumExceptionsTest {
  private final List<RuntimeException> uncaught = new ArrayList<>();

  /** The controller makes its next decision as if the failed append had changed nothing. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void anAppendThatHasFailedDoesNotCommitInTheSameEpoch(int site) throws IOException {
    QuorumCluster cluster = new QuorumCluster(1, 1, 0);
    cluster.startAll();
    QuorumMember leader = cluster.awaitActive();
    int leaderChanges = leader.leaderChanges().size();
    ExceptionTrap trap = ExceptionTrap.inPackage("quorum", PortCall.CLOCK, site);
    List<Throwable> failures = new ArrayList<>();

    leader.run(() -> {
      leader.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
      leader.log().append(List.of(QuorumMember.record("a")), Reply.onFailure(failures::add));
    });
    cluster.scheduler.runForMs(1);

    assertThat(trap.thrown()).isNotNull();
    if (uncaught.isEmpty() && leader.leaderChanges().size() == leaderChanges) {
      assertThat(cluster.append(leader, "b", 1_000)).isTrue();
      assertThat(leader.topics().contains("a")).as("committed").isEqualTo(failures.isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aVoterWhoseReopeningHasThrownRejoinsAtTheNextAttempt(int site) throws IOException {
    QuorumCluster cluster = new QuorumCluster(1, 3, 0);
    cluster.startAll();
    QuorumMember leader = cluster.awaitActive();
    cluster.scheduler.runForMs(1_000);
    QuorumMember voter = cluster.member(leader.id() % 3 + 1);
    ExceptionTrap write = ExceptionTrap.within("RaftLogStore", PortCall.FILE);
    voter.machine().setTrap(write, (shard, failure) -> uncaught.add(failure));
    assertThat(cluster.append(leader, "a", 1_000)).isTrue();
    assertThat(cluster.scheduler.runUntil(() -> write.thrown() != null, 1_000)).isTrue();

    ExceptionTrap reopening = ExceptionTrap.inPackage("quorum", PortCall.TIMER, site);
    voter.machine().setTrap(reopening, (shard, failure) -> uncaught.add(failure));
    assertThat(cluster.scheduler.runUntil(() -> reopening.thrown() != null, 5_000)).isTrue();

    assertThat(cluster.append(leader, "b", 1_000)).isTrue();
    assertThat(!uncaught.isEmpty() || cluster.awaitTopics(List.of("a", "b")))
        .as("it stops or catches up after %s", reopening.thrown())
        .isTrue();
  }

  /** The process runs on until it has shut down, and might write a snapshot meanwhile. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeThatHasFailedToApplyABatchGetsNoLaterOne(boolean isError) throws IOException {
    QuorumCluster cluster = new QuorumCluster(1, 3, 0);
    cluster.startAll();
    QuorumMember leader = cluster.awaitActive();
    QuorumMember voter = cluster.member(leader.id() % 3 + 1);
    assertThat(cluster.append(leader, "a", 1_000)).isTrue();
    cluster.scheduler.runForMs(1_000);
    ExceptionTrap never = ExceptionTrap.within("NoSuchClass", PortCall.FILE);
    voter.machine().setTrap(never, (shard, failure) -> uncaught.add(failure));
    voter.failToApply(
        "b",
        () -> {
          if (isError) {
            throw new StackOverflowError();
          }
          throw new IllegalStateException();
        });

    for (String topic : List.of("b", "c", "d")) {
      leader.append(topic, Reply.onFailure(failure -> {}));
      try {
        cluster.scheduler.runForMs(5_000);
      } catch (StackOverflowError e) {
        // A real shard logs it and runs its next event.
      }
    }

    assertThat(uncaught).isNotEmpty();
    assertThat(voter.topics()).containsExactly("a");
    assertThat(voter.log().isSnapshotDue()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aLeaderThatLosesATimerInAPeersRequestStopsOrStillResigns(int site) throws IOException {
    QuorumCluster cluster = new QuorumCluster(1, 2, 0);
    cluster.startAll();
    QuorumMember leader = cluster.awaitActive();
    cluster.scheduler.runForMs(1_000);
    // The package of QuorumHandler.
    ExceptionTrap trap = ExceptionTrap.inPackage("api.controller", PortCall.TIMER, site);
    leader.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
    assertThat(cluster.scheduler.runUntil(() -> trap.thrown() != null, 5_000)).isTrue();

    cluster.member(3 - leader.id()).kill();
    cluster.scheduler.runForMs(30_000);

    assertThat(uncaught.isEmpty() && leader.isActive()).as("after %s", trap.thrown()).isFalse();
  }
}
