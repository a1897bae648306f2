package dev.tidemark.client;

import static dev.tidemark.client.FakeCluster.PARTITION;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.tidemark.client.FakeCluster.Step;
import dev.tidemark.client.PositionException.Reason;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** How tokens are verified against the leader's log. */
class LeaderLogTest {
  private final FakeCluster cluster = new FakeCluster();
  private final FakePartition log = cluster.leader();
  private final Token first = log.commit("first");
  @AutoClose private final TidemarkClient client = cluster.connect("tidemark.read.wait.ms", 1);

  @Test
  void aRecordThatAnotherHasReplacedIsLostPermanently() {
    Token token = log.append("a");
    log.failOver();
    Token other = log.commit("b");

    PositionException lost = rejectionOf(token, Reason.POSITION_LOST);

    assertThat(lost.isFinal()).isTrue();
    assertThat(lost.token()).contains(token);
    assertThat(lost.currentToken()).isEqualTo(other);
  }

  @Test
  void aLossIsFinalOnlyOnceALaterEpochHasCommitted() {
    log.append("a");
    Token token = log.append("b");
    log.failOver();
    assertThat(rejectionOf(token, Reason.POSITION_LOST).isFinal()).isFalse();

    log.commit("c");
    assertThat(rejectionOf(token, Reason.POSITION_LOST).isFinal()).isTrue();
  }

  @Test
  void aRecordThatAnEpochMarkerHasReplacedIsLost() {
    Token token = log.append("a");
    log.failOver();
    Token marker = log.commit(null);

    assertThat(rejectionOf(token, Reason.POSITION_LOST).currentToken()).isEqualTo(marker);
  }

  @Test
  void anUncommittedRecordIsAwaited() {
    Token token = log.append("a");
    cluster.before(Step.LIST_OFFSETS, () -> cluster.afterSteps(4, log::commit));

    assertThat(FakeCluster.values(read(token))).containsExactly("first", "a");
  }

  @Test
  void aRecordThatStaysUncommittedIsPending() {
    Token token = log.append("a");
    try (var hasty = cluster.connect("default.api.timeout.ms", 500)) {
      assertThatThrownBy(() -> hasty.read(PARTITION, 0, Consistency.session(token)))
          .hasMessageStartingWith("POSITION_PENDING (final=false)");
    }
  }

  @Test
  void aLaterRecordOfItsEpochProvesARemovedOne() {
    Token token = log.commit("a");
    log.commit("b");
    log.compactAway(token);
    log.deleteBefore(1);

    assertThat(FakeCluster.values(read(token))).containsExactly("b");
    assertThat(FakeCluster.values(read(first))).containsExactly("b");
  }

  @Test
  void aRemovedRecordThatEndedItsEpochHasExpired() {
    Token token = log.commit("a");
    log.failOver();
    log.commit("b");
    log.compactAway(token);
    rejectionOf(token, Reason.POSITION_EXPIRED);

    log.deleteBefore(3);
    assertThat(rejectionOf(token, Reason.POSITION_EXPIRED).currentToken().isStart()).isTrue();
  }

  @Test
  void aRecreatedTopicIsNoticedThoughOffsetAndEpochMatch() {
    read(first);
    cluster.recreateTopic();
    Token twin = cluster.leader().commit("first");

    assertThat(rejectionOf(first, Reason.TOPIC_REPLACED).currentToken()).isEqualTo(twin);
  }

  @Test
  void anOffsetThatARecreationPutsOutOfRangeIsReportedAsTheRecreation() {
    Token token = log.append("a");
    cluster.before(Step.LIST_OFFSETS, log::commit);
    // The first Fetch after the read point verifies the token, and the second reads the page.
    cluster.before(
        Step.LIST_OFFSETS,
        () -> cluster.before(Step.FETCH, () -> cluster.before(Step.FETCH, cluster::recreateTopic)));

    assertThatThrownBy(() -> client.read(PARTITION, 1, Consistency.session(token)))
        .hasMessageStartingWith("TOPIC_REPLACED");
  }

  @Test
  void aDeposedLeadersReadPointIsIgnored() {
    FakePartition deposed = log.copy();
    log.failOver();
    log.commit("a");
    assertThat(client.leaderEpoch(PARTITION)).isOne();
    cluster.listOffsetsOnceAt(deposed);

    assertThat(client.leaderEpoch(PARTITION)).isOne();
  }

  private ReadResult read(Token token) {
    return client.read(PARTITION, EARLIEST, Consistency.session(token));
  }

  private PositionException rejectionOf(Token token, Reason reason) {
    PositionException rejection = catchThrowableOfType(PositionException.class, () -> read(token));
    assertThat(rejection).extracting(PositionException::reason).isEqualTo(reason);
    return rejection;
  }
}
