package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.awaitLeader;
import static dev.tidemark.sim.LinkedClusters.deleteRecords;
import static dev.tidemark.sim.LinkedClusters.electSecondBrokerUncleanly;
import static dev.tidemark.sim.LinkedClusters.leaveFirstBrokerAlone;
import static dev.tidemark.sim.LinkedClusters.records;
import static dev.tidemark.sim.LinkedClusters.setLink;
import static dev.tidemark.sim.LinkedClusters.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.Positions;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.tier.ClientLog;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror whose source has deleted records that the mirror never had. */
class MirrorLogStartTest {
  private static final String T = "t";

  private LinkedClusters both;
  private ClusterDriver source;
  private ClusterDriver mirror;

  @BeforeEach
  void start() throws IOException {
    both = new LinkedClusters();
    source = both.source;
    mirror = both.mirror;
    source.create(T, ALL, "unclean.leader.election.enable", "true", "min.insync.replicas", "1");
    write(source, T, "a");
  }

  /** The mirror is empty at offset 4, and the source then loses the offsets from 1 on. */
  private void startEmptyAboveWhatTheSourceKeeps() {
    leaveFirstBrokerAlone(source, T);
    write(source, T, "b", "c", "d");
    deleteRecords(source, T, 4);
    both.createMirror(T);
    mirror.await(() -> ALL.stream().allMatch(id -> mirror.endOffset(id, T) == 4));
    both.cut();
    electSecondBrokerUncleanly(source, T);
  }

  @Test
  void anEmptyMirrorCopiesTheRecordsThatTheSourceWritesBelowItsStart() throws IOException {
    startEmptyAboveWhatTheSourceKeeps();
    List.of("w", "x", "y", "z").forEach(value -> write(source, T, value));
    source.heal();
    mirror.await(() -> mirror.highWatermark(1, T) == 5 && both.status(T).lagMs() >= 0);

    assertThat(records(mirror, 1, T)).as("%s", both.status(T)).endsWith("1:w", "2:x", "3:y", "4:z");
  }

  @Test
  void theFollowersOfAMirrorThatRestartsLowerCopyAllOfItsRecords() throws IOException {
    startEmptyAboveWhatTheSourceKeeps();
    write(source, T, "w");
    mirror.broker(3).kill();
    source.heal();
    mirror.await(() -> mirror.highWatermark(1, T) == 2);
    mirror.broker(3).start();
    mirror.await(() -> mirror.isUnfenced(3) && mirror.isr(T).size() == 3);
    mirror.runForMs(10_000);

    assertThat(records(mirror, 3, T)).as("ISR %s", mirror.isr(T)).containsExactly("0:a", "1:w");
  }

  /** Group offsets are copied, and a planned promotion goes ahead, once there is a lag. */
  @Test
  void aMirrorThatHasRestartedHasNoLagUntilItsFollowersHaveToo() {
    both.createMirror(T);
    both.awaitEqual(T);
    setLink(mirror, LinkConfig.RATE, "0");
    source.runForMs(2_000);
    write(source, T, "b", "c", "d");
    deleteRecords(source, T, 4);
    mirror.cut(1, 2);
    mirror.cut(1, 3);
    setLink(mirror, LinkConfig.RATE, null);
    mirror.await(() -> mirror.leads(1, T) && mirror.highWatermark(1, T) == 4);
    mirror.runForMs(5_000);
    assertThat(both.status(T).lagMs()).isNegative();

    mirror.heal();
    mirror.await(() -> both.status(T).lagMs() >= 0);

    assertThat(mirror.isr(T)).allMatch(id -> mirror.endOffset(id, T) == 4);
  }

  @Test
  void aTokenForADeletedRecordDoesNotWaitOnAnEmptyMirror() throws IOException {
    deleteRecords(source, T, 1);
    both.createMirror(T);
    mirror.await(() -> mirror.highWatermark(1, T) == 1 && both.status(T).lagMs() >= 0);
    Position token = new Position(source.topicId(T), 0, 0, 0);

    assertThat(Positions.verify(token, ClientLog.local(awaitLeader(mirror, T))))
        .isEqualTo(Positions.verify(token, ClientLog.local(awaitLeader(source, T))));
  }

  private static EpochEndOffset endOfEpoch(ClusterDriver cluster, int epoch) {
    var topic = new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic().setTopic(T);
    topic
        .partitions()
        .add(new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition().setLeaderEpoch(epoch));
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request.topics().add(topic);
    int leader = awaitLeader(cluster, T).brokerId();
    var response =
        (OffsetForLeaderEpochResponseData)
            cluster.awaitResult(
                cluster.send(
                    leader, ApiKeys.OFFSET_FOR_LEADER_EPOCH, (short) 4, request, any -> any));
    return response.topics().find(T).partitions().get(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aCaughtUpMirrorEndsEveryEpochWhereItsSourceDoes(int startOffset) {
    deleteRecords(source, T, startOffset);
    LinkedClusters.setState(source, T, "fenced");
    LinkedClusters.setState(source, T, "writable");
    both.createMirror(T);
    mirror.runForMs(5_000);

    for (int epoch = 0; epoch <= source.state(T).leaderEpoch; epoch++) {
      assertThat(endOfEpoch(mirror, epoch)).isEqualTo(endOfEpoch(source, epoch));
    }
  }

  @Test
  void anEmptyMirrorThatHasJustFallenBehindRewindsNoConsumer() {
    deleteRecords(source, T, 1);
    both.createMirror(T);
    mirror.runForMs(5_000);
    both.cut();
    write(source, T, "b");

    assertThat(endOfEpoch(mirror, 0).errorCode()).isEqualTo(Errors.OFFSET_NOT_AVAILABLE.code());
  }
}
