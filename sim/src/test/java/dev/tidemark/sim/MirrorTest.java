package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.lostTails;
import static dev.tidemark.sim.LinkedClusters.read;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorProblem.Kind;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror copies its source's batches, and follows what happens to them there. */
class MirrorTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
  }

  private void mirrorWith(String... values) {
    source.create(T, ALL, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    both.createMirror(T);
    for (String value : values) {
      assertThat(write(source, T, value)).isEqualTo(Errors.NONE);
    }
    both.awaitEqual(T);
  }

  private static void failOver(ClusterDriver cluster) {
    int leader = cluster.state(T).leader;
    cluster.broker(leader).kill();
    cluster.await(() -> cluster.state(T).hasLeader() && cluster.state(T).leader != leader);
  }

  @Test
  void offsetsAndEpochsSurviveFailoversOnBothSides() {
    mirrorWith("a");
    failOver(source);
    write(source, T, "b");
    both.awaitEqual(T);
    failOver(mirror);
    write(source, T, "c");
    both.awaitEqual(T);

    assertThat(read(mirror, T)).containsExactly("a", "b", "c");
    PartitionLeader leader = awaitLeader(mirror, T);
    assertThat(leader.log().epochs().epochStarts())
        .isEqualTo(awaitLeader(source, T).log().epochs().epochStarts());
    assertThat(leader.electionLoss()).isNull();
    assertThat(both.status(T).problem()).isNull();
  }

  @Test
  void theMirrorsEpochStaysAboveTheSources() {
    assertThat(LinkedClusters.setLink(mirror, LinkConfig.EPOCH_MARGIN, "1")).isEqualTo(Errors.NONE);
    mirrorWith("a");
    assertThat(mirror.state(T).leaderEpoch).isEqualTo(1);

    failOver(source);
    write(source, T, "b");
    both.awaitEqual(T);

    assertThat(mirror.state(T).leaderEpoch).isEqualTo(source.state(T).leaderEpoch + 1);
  }

  /** The source loses "lost", and has "other" at that offset. */
  private void loseAndReplaceSecondRecord() {
    mirrorWith("a");
    source.broker(2).kill();
    source.broker(3).kill();
    source.await(() -> source.isr(T).size() == 1);
    write(source, T, "lost");
    both.awaitEqual(T);
    both.cut();
    source.broker(1).kill();
    source.broker(2).start();
    source.await(() -> source.state(T).leader == 2);
    write(source, T, "other");
  }

  @Test
  void everyReplicaKeepsTheTailThatTheSourceHasLost() throws IOException {
    loseAndReplaceSecondRecord();
    source.heal();
    both.awaitEqual(T);

    assertThat(read(mirror, T)).containsExactly("a", "other");
    for (int id : ALL) {
      assertThat(lostTails(mirror, id, T))
          .singleElement()
          .satisfies(tail -> assertThat(tail.removed().firstOffset()).isEqualTo(1));
    }
  }

  @Test
  void aSuccessorTruncatesIfTheLeaderDiesAfterItsOwnTruncation() {
    loseAndReplaceSecondRecord();
    source.heal();
    mirror.await(() -> mirror.endOffset(1, T) == 1);
    failOver(mirror);
    mirror.broker(1).start();
    both.awaitEqual(T);

    assertThat(read(mirror, T)).containsExactly("a", "other");
  }

  @Test
  void aFollowerInALaterEpochThanItsLeadersLogTruncatesAndListsNoLoss() throws IOException {
    mirrorWith("a");
    failOver(source);
    mirror.cut(1, 2);
    write(source, T, "b");
    mirror.await(() -> mirror.endOffset(3, T) == 2);
    both.cut();
    failOver(mirror);
    assertThat(mirror.state(T).leader).isEqualTo(2);

    mirror.await(() -> mirror.endOffset(3, T) == 1);
    mirror.heal();
    both.awaitEqual(T);

    assertThat(lostTails(mirror, 3, T)).isEmpty();
  }

  @Test
  void aRecreatedTopicStopsTheMirrorAndChangesNothing() {
    mirrorWith("a", "b");
    source.delete(T);
    assertThat(both.awaitProblem(T, Kind.SOURCE_GONE).message()).contains("no longer has t-0");
    source.create(T, ALL);
    write(source, T, "x", "y", "z");
    source.runForMs(10_000);

    assertThat(both.status(T).problem().message()).contains("created again");
    assertThat(read(mirror, T)).containsExactly("a", "b");
  }

  @Test
  void withoutTopicIdsTheLastBatchShowsThatTheTopicIsAnother() {
    source.create(T, ALL);
    mirror.create(
        T,
        ALL,
        TopicLink.NAME,
        "l",
        TopicLink.STATE,
        "mirror",
        TopicLink.ORIGIN,
        Uuid.ZERO_UUID.toString());
    write(source, T, "a");
    both.awaitEqual(T);
    both.cut();
    source.delete(T);
    source.create(T, ALL);
    write(source, T, "x");
    write(source, T, "y");
    source.runForMs(40_000);
    source.heal();

    assertThat(both.awaitProblem(T, Kind.DIVERGED).message()).contains("another batch at offset 0");
    assertThat(read(mirror, T)).containsExactly("a");
  }

  private void deleteRecordsBelow(long offset) {
    var request = AdminRequests.deleteRecords(T, 0, offset).setTimeoutMs(10_000);
    source.awaitResult(source.send(1, ApiKeys.DELETE_RECORDS, (short) 2, request, any -> any));
  }

  @Test
  void theLogStartFollowsTheSources() {
    mirrorWith("a", "b", "c");
    deleteRecordsBelow(2);

    mirror.await(() -> ALL.stream().allMatch(id -> mirror.role(id, T).log().logStartOffset() == 2));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void aMirrorRestartsWhereTheSourceStartsNow(long start) {
    mirrorWith("a");
    both.cut();
    source.runForMs(1_000);
    write(source, T, "b", "c", "d");
    deleteRecordsBelow(start);
    source.runForMs(40_000);
    source.heal();
    mirror.await(
        () -> ALL.stream().allMatch(id -> mirror.role(id, T).log().logStartOffset() == start));
    write(source, T, "e");

    both.awaitEqual(T);
    assertThat(mirror.highWatermark(2, T)).isEqualTo(5);
  }

  @Test
  void aLeaderThatHadRestartedAheadOfItsSuccessorListsNoLoss() throws IOException {
    mirrorWith("a");
    both.cut();
    source.runForMs(1_000);
    write(source, T, "b", "c", "d");
    deleteRecordsBelow(3);
    source.runForMs(40_000);
    source.heal();
    mirror.cut(1, 2);
    mirror.cut(1, 3);
    mirror.await(() -> mirror.endOffset(1, T) == 4);
    both.cut();
    mirror.cut(1, 4);
    mirror.await(() -> mirror.state(T).leader == 2);
    mirror.heal();
    both.cut();

    mirror.await(() -> mirror.follows(1, T, 2) && mirror.endOffset(1, T) <= 1);

    assertThat(lostTails(mirror, 1, T)).isEmpty();
  }

  @Test
  void aMirrorTakesNoWritesAndLetsAConsumerThatIsAheadWait() {
    mirrorWith("a");

    assertThat(write(mirror, T, "x")).isEqualTo(Errors.POLICY_VIOLATION);
    for (int sequence = 0; sequence < 2; sequence++) {
      assertThat(mirror.produceNext(1, T, sequence, "x")).isEqualTo(Errors.POLICY_VIOLATION);
    }
    var ahead = (ClusterDriver.Fetched) mirror.awaitResult(mirror.fetch(1, T, 5, 0, ""));
    assertThat(ahead.error()).isEqualTo(Errors.OFFSET_NOT_AVAILABLE);
  }

  @Test
  void freshReadsAndTheLagReferToTheSource() {
    mirrorWith("a");
    mirror.configure(ConfigResource.Type.TOPIC, T, ReadConfig.MAX_STALENESS_MS, "0");
    mirror.runForMs(3_000);
    assertThat(both.status(T).lagMs()).isBetween(0L, 1_500L);
    assertThat(mirror.read(1, T)).containsExactly("a");
    assertThat(mirror.read(2, T)).containsExactly("a");

    both.cut();
    mirror.runForMs(8_000);

    assertThat(both.status(T).lagMs()).isGreaterThan(8_000);
    for (int id : ALL) {
      var stale = (ClusterDriver.Fetched) mirror.awaitResult(mirror.fetch(id, T, 0, 0, ""));
      assertThat(stale.values()).isEmpty();
    }
  }

  @Test
  void aLeaderThatHasLostItsLeaseTakesNoReadPointFromTheSource() {
    mirrorWith("a");
    mirror.cut(1, 4);
    mirror.await(() -> !mirror.broker(1).insight().mayServe());

    mirror.runForMs(5_000);

    assertThat(mirror.broker(1).insight().mirror(T, 0).lagMs()).isGreaterThan(4_000);
  }

  @Test
  void aReadPointThatTheSourceHasLostBlocksNoLaterOne() {
    mirrorWith("a");
    source.broker(2).kill();
    source.broker(3).kill();
    source.await(() -> source.isr(T).size() == 1);
    LinkedClusters.setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    write(source, T, "lost");
    source.runForMs(3_000);
    source.broker(1).kill();
    source.broker(2).start();
    source.await(() -> source.state(T).leader == 2);

    LinkedClusters.setLink(mirror, LinkConfig.RATE, null);
    source.runForMs(20_000);

    assertThat(both.status(T).lagMs()).isBetween(0L, 1_500L);
  }

  @Test
  void theFollowersOfACompactedMirrorLeaveTheIsrWhenItTruncates() {
    loseAndReplaceSecondRecord();
    mirror.configure(ConfigResource.Type.TOPIC, T, "cleanup.policy", "compact");
    int epoch = mirror.state(T).leaderEpoch;
    source.heal();
    mirror.cut(1, 2);
    mirror.cut(1, 3);

    mirror.await(() -> mirror.state(T).leaderEpoch > epoch);

    assertThat(mirror.isr(T)).containsExactly(1);
    assertThat(mirror.state(T).elr).isEmpty();
  }

  @Test
  void aMissingFileOrAnotherClusterIsNamedAndChangesNothing() {
    mirrorWith("a");
    mirror.broker(1).linkFiles().clear();
    assertThat(both.awaitProblem(T, Kind.UNCONFIGURED).message()).contains("l.properties");

    mirror.cluster().addLinkFile("l", mirror.cluster());
    assertThat(both.awaitProblem(T, Kind.WRONG_SOURCE).message())
        .contains("belongs to the cluster second");

    mirror.cluster().addLinkFile("l", source.cluster());
    ALL.forEach(id -> source.broker(id).kill());
    assertThat(both.awaitProblem(T, Kind.UNREACHABLE).message()).contains("refused the connection");
    assertThat(read(mirror, T)).containsExactly("a");
  }

  @Test
  void theRateLimitsAndPausesCopying() {
    mirrorWith("a");
    LinkedClusters.setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(1_000);
    for (int i = 0; i < 100; i++) {
      write(source, T, "x".repeat(1_000));
    }
    source.runForMs(20_000);
    assertThat(mirror.endOffset(1, T)).isEqualTo(1);

    LinkedClusters.setLink(mirror, LinkConfig.RATE, "10000");
    long startMs = source.nowMs();
    both.awaitEqual(T);

    assertThat(source.nowMs() - startMs).isBetween(8_000L, 13_000L);
  }
}
