package dev.tidemark.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SimNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A second process with a follower's disk, at an address of its own. */
class VoterCopyTest {
  private final List<String> exits = new ArrayList<>();
  private QuorumCluster cluster;
  private QuorumMember leader;
  private QuorumMember original;
  private SimNode machine;
  private QuorumMember copy;

  @BeforeEach
  void copyAFollower() throws IOException {
    cluster = new QuorumCluster(1, 3, 0);
    cluster.startAll();
    leader = cluster.awaitActive();
    assertThat(cluster.append(leader, "a", 5_000)).isTrue();
    cluster.scheduler.runForMs(3_000);
    original = cluster.member(leader.id() % 3 + 1);
    machine = new SimNode("copy", cluster.network, 1, 1_700_000_000_000L, 0);
    machine.disk().copyFrom(original.machine().disk());
    copy = copyThatAdvertises("copy");
  }

  private QuorumMember copyThatAdvertises(String host) {
    return voterOn(machine, original.id(), host);
  }

  private QuorumMember voterOn(SimNode machine, int id, String host) {
    var config = configOf(id, host, storedAddresses(), List.of());
    return new QuorumMember(machine, cluster.network, config, cluster.truth);
  }

  private static QuorumNodeConfig configOf(
      int id, String host, List<QuorumAddress> listed, List<QuorumVoter> staticVoters) {
    return new QuorumNodeConfig(
        id,
        QuorumMember.directoryId(id),
        QuorumCluster.CLUSTER,
        QuorumMember.LISTENER,
        new QuorumAddress(host, QuorumMember.PORT),
        listed,
        true,
        QuorumTimeouts.DEFAULTS,
        SnapshotConfig.DEFAULTS,
        staticVoters,
        Map.of(),
        new ListedControllers(listed, List.of()));
  }

  private List<QuorumAddress> storedAddresses() {
    return leader.log().voters().stream().map(QuorumVoter::address).toList();
  }

  private void start(QuorumMember member) {
    member.start();
    member.run(() -> {
      member.log().onFatalError(reason -> exits.add(member.host()));
      member.log().checkForCopy();
    });
  }

  private boolean storesTheCopy() {
    return storedAddresses().stream().anyMatch(address -> address.host().equals("copy"));
  }

  private void restartLeadersUntilItLeads(QuorumMember wanted) {
    for (int round = 0; round < 20 && !wanted.isActive(); round++) {
      leader.kill();
      cluster.scheduler.runUntil(() -> wanted.isActive() || cluster.active() != null, 20_000);
      QuorumMember next = wanted.isActive() ? wanted : cluster.active();
      leader.start();
      leader = next;
      cluster.scheduler.runForMs(5_000);
    }
    assertThat(wanted.isActive()).isTrue();
  }

  private void assertOnlyTheCopyExits() {
    cluster.scheduler.runUntil(() -> storesTheCopy() || !exits.isEmpty(), 10_000);
    assertThat(storesTheCopy()).isFalse();
    assertThat(exits).containsOnly("copy");
  }

  @Test
  void aCopyThatCannotReachTheOriginalExits() {
    cluster.network.cut("copy", original.host());
    start(copy);

    assertOnlyTheCopyExits();
  }

  @Test
  void anUnchangedCopyExitsAlthoughItsNameLeadsToItself() {
    copy = copyThatAdvertises(original.host());
    copy.resolveToSelf(original.host());
    start(copy);

    assertOnlyTheCopyExits();
  }

  @Test
  void aCopyExitsAlthoughItCannotReachTheOriginalThatNowLeads() {
    restartLeadersUntilItLeads(original);
    cluster.network.cut("copy", original.host());
    start(copy);

    assertOnlyTheCopyExits();
  }

  @Test
  void aCopyThatIsAheadOfItsPeersExitsBeforeThereIsALeader() {
    List<QuorumMember> followers = cluster.members.stream().filter(one -> one != leader).toList();
    copy = voterOn(machine, leader.id(), "copy");
    followers.forEach(QuorumMember::kill);
    assertThat(cluster.append(leader, "b", 500)).isFalse();
    leader.kill();
    machine.disk().copyFrom(leader.machine().disk());
    cluster.network.cut("copy", leader.host());

    cluster.members.forEach(this::start);
    start(copy);
    cluster.scheduler.runUntil(() -> cluster.active() != null || !exits.isEmpty(), 10_000);

    assertThat(exits).containsOnly("copy");
  }

  @Test
  void aCopyThatStartsWithoutANetworkExitsOnceItReachesAnyController() {
    cluster.members.forEach(member -> cluster.network.cut("copy", member.host()));
    start(copy);
    cluster.scheduler.runForMs(30_000);
    cluster.network.heal();
    cluster.network.cut("copy", original.host());

    assertOnlyTheCopyExits();
  }

  @Test
  void aCopyExitsIfTheOriginalReturnsBeforeTheNewAddressIsStored() {
    original.kill();
    cluster.network.cut("copy", leader.host());
    start(copy);
    cluster.scheduler.runForMs(8_000);
    start(original);
    cluster.scheduler.runForMs(10_000);
    cluster.network.heal();

    assertOnlyTheCopyExits();
  }

  @Test
  void aMovedVoterExitsIfItsOldDiskTookTheVoteBackWhileItWasFrozen() {
    original.kill();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 5_000)).isTrue();
    cluster.scheduler.runForMs(5_000);
    copy.machine().freeze();
    start(original);
    assertThat(cluster.scheduler.runUntil(() -> !storesTheCopy(), 20_000)).isTrue();
    cluster.scheduler.runForMs(15_000);
    copy.machine().wake();

    assertOnlyTheCopyExits();
  }

  @Test
  void theOldDiskExitsIfItReturnsAfterAMove() {
    original.kill();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 5_000)).isTrue();

    start(original);

    assertThat(cluster.scheduler.runUntil(() -> !storesTheCopy(), 15_000)).isFalse();
    assertThat(exits).containsOnly(original.host());
  }

  @Test
  void theOldDiskExitsIfItReturnsWhileTheMovedVoterLeads() {
    original.kill();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 5_000)).isTrue();
    cluster.scheduler.runForMs(5_000);
    restartLeadersUntilItLeads(copy);

    start(original);
    cluster.scheduler.runForMs(5_000);

    assertThat(exits).containsOnly(original.host());
  }

  @Test
  void staticVotersAreStoredAlthoughEachListsItselfAsLocalhost() throws IOException {
    QuorumCluster fresh = new QuorumCluster(2, 0, 0);
    for (int id = 1; id <= 3; id++) {
      List<QuorumVoter> listed = new ArrayList<>();
      for (int voter = 1; voter <= 3; voter++) {
        String host = voter == id ? "localhost" : "n" + voter;
        listed.add(
            new QuorumVoter(voter, Uuid.ZERO_UUID, new QuorumAddress(host, QuorumMember.PORT)));
      }
      SimNode host = new SimNode("n" + id, fresh.network, 2, 1_700_000_000_000L, 0);
      var config =
          configOf(id, host.host(), listed.stream().map(QuorumVoter::address).toList(), listed);
      QuorumMember member = new QuorumMember(host, fresh.network, config, fresh.truth);
      member.dir().create();
      member.dir().syncName();
      member.resolveToSelf("localhost");
      fresh.members.add(member);
      start(member);
    }
    fresh.scheduler.runForMs(20_000);

    assertThat(fresh.awaitActive().log().voters())
        .extracting(voter -> voter.directoryId() + "@" + voter.address().host())
        .containsExactlyInAnyOrder(
            QuorumMember.directoryId(1) + "@n1",
            QuorumMember.directoryId(2) + "@n2",
            QuorumMember.directoryId(3) + "@n3");
    assertThat(exits).isEmpty();
  }

  @Test
  void aCopyDoesNotTakeTheAddressOfAnOriginalThatPauses() {
    original.machine().freeze();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 4_000)).isFalse();
    original.machine().wake();

    assertOnlyTheCopyExits();
  }

  @Test
  void aCopyThatIsShuttingDownDoesNotExcludeTheOriginal() {
    original.machine().freeze();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 7_000)).isTrue();
    original.machine().wake();

    // The copy goes on listening, as during a slow shutdown.
    assertThat(cluster.scheduler.runUntil(() -> !storesTheCopy(), 20_000)).isTrue();
    assertThat(exits).containsOnly("copy");
  }

  @Test
  void aPeerThatMissedAMoveDoesNotExcludeTheMovedVoter() {
    QuorumMember outdated = cluster.member(original.id() % 3 + 1);
    outdated.kill();
    original.kill();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 20_000)).isTrue();
    cluster.scheduler.runForMs(5_000);
    copy.kill();
    leader.kill();
    cluster.network.cut("copy", original.host());

    List.of(outdated, original, copy).forEach(this::start);
    cluster.scheduler.runForMs(500);

    assertThat(exits).doesNotContain("copy");
  }

  @Test
  void theOnlyTwoRunningVotersSwapTheirAddresses() {
    QuorumMember other = cluster.member(original.id() % 3 + 1);
    QuorumMember first = voterOn(other.machine(), original.id(), other.host());
    QuorumMember second = voterOn(original.machine(), other.id(), original.host());
    cluster.members.forEach(QuorumMember::kill);
    machine.disk().copyFrom(original.machine().disk());
    original.machine().disk().copyFrom(other.machine().disk());
    other.machine().disk().copyFrom(machine.disk());

    start(first);
    start(second);
    cluster.scheduler.runForMs(30_000);

    assertThat(first.log().voters())
        .extracting(voter -> voter.nodeId() + "@" + voter.address().host())
        .contains(first.id() + "@" + first.host(), second.id() + "@" + second.host());
    assertThat(exits).isEmpty();
  }

  @Test
  void theDiskOfAStoppedVoterMovesAndMayReturn() {
    original.kill();
    start(copy);
    assertThat(cluster.scheduler.runUntil(this::storesTheCopy, 5_000)).isTrue();

    copy.kill();
    original.machine().disk().copyFrom(copy.machine().disk());
    start(original);
    assertThat(cluster.scheduler.runUntil(() -> !storesTheCopy(), 5_000)).isTrue();
    assertThat(exits).isEmpty();
  }
}
