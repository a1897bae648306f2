package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.stage.PendingCall;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.TransactionClient;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Brokers 1 to 3 lose their controller. No request is retried, so every error counts. */
class WithoutLeaseTest extends ShareGroupFixture {
  private static final int CONTROLLER = 4;
  private static final long LATEST = ListOffsetsRequest.LATEST_TIMESTAMP;
  private static final Errors NOT_LEADER = Errors.NOT_LEADER_OR_FOLLOWER;

  private void startWith(String... topicConfigs) throws IOException {
    start(3, ClusterNode.SHIPPED_TIMEOUTS, topicConfigs);
  }

  private void loseQuorum() {
    cluster.broker(CONTROLLER).kill();
    cluster.runForMs(10_000);
    assertThat(cluster.broker(1).insight().mayServe()).isFalse();
  }

  private Object write(String topic, int acks) {
    return cluster.awaitResult(cluster.produce(1, topic, acks, 30_000, "v"));
  }

  private Errors fetch(long offset) {
    return ((ClusterDriver.Fetched) cluster.awaitResult(cluster.fetch(1, "t", offset, 500, "")))
        .error();
  }

  @ParameterizedTest
  @CsvSource({"min.insync.replicas,2", "flush.messages,1", "tidemark.read.max.staleness.ms,0"})
  void writesReadsAndCommitsContinueWithoutAPause(String key, String value) throws IOException {
    startWith(key, value);
    GroupFailoverTest.commitOnceLoaded(cluster, 1, 0);
    cluster.broker(CONTROLLER).kill();

    for (long count = 1; count <= 200; count++) {
      long startMs = cluster.nowMs();
      assertThat(write("t", count % 2 == 0 ? -1 : 1)).isEqualTo(Errors.NONE);
      assertThat(fetch(count - 1)).isEqualTo(Errors.NONE);
      assertThat(cluster.offset(1, "t", LATEST)).isEqualTo(count);
      GroupFailoverTest.commitOnceLoaded(cluster, 1, count);
      assertThat(GroupFailoverTest.committedOnceLoaded(cluster, 1)).isEqualTo(count);
      assertThat(cluster.nowMs() - startMs).isLessThan(150);
    }
    assertThat(cluster.broker(1).insight().mayServe()).isFalse();
  }

  @Test
  void aWriteWithAcksOneWaitsForItsCommit() throws IOException {
    startWith();
    loseQuorum();
    cluster.broker(3).machine().freeze();

    ClusterDriver.Exchange write = cluster.produce(1, "t", 1, 30_000, "v");
    cluster.runForMs(200);

    assertThat(cluster.endOffset(2, "t")).isEqualTo(1);
    assertThat(write.isDone()).isFalse();
    cluster.runForMs(3_000);
    assertThat(write.awaitResult()).isEqualTo(NOT_LEADER);
  }

  @Test
  void aDeposedLeaderProvesNothingByItsRecentRound() throws IOException {
    startWith();

    ShareClient member = member("a");
    assertThat(member.fetch(1)).isEmpty();
    produce(1);
    cluster.cut(1, CONTROLLER);
    cluster.await(() -> cluster.leads(2, "t"));

    var locks = member.startFetch(1);
    var offsets =
        new ShareClient(cluster, "b", "t")
            .send(
                1,
                new OffsetFetchRequestData()
                    .setGroups(
                        List.of(
                            new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId("g"))));

    assertThat(cluster.offset(1, "t", LATEST)).isEqualTo(NOT_LEADER);
    assertThat(member.acquired(locks)).containsExactly(NOT_LEADER.name());
    assertThat(((OffsetFetchResponseData) cluster.awaitResult(offsets)).groups().get(0).errorCode())
        .isEqualTo(Errors.NOT_COORDINATOR.code());
    assertThat(write("t", 1)).isEqualTo(NOT_LEADER);
    assertThat(fetch(0)).isEqualTo(NOT_LEADER);
    assertThat(cluster.endOffset(1, "t")).isEqualTo(1);
  }

  @Test
  void aDeposedLeaderConfirmsNoDeletionByItsOldHighWatermark() throws IOException {
    startWith();
    cluster.cut(1, CONTROLLER);
    while (!cluster.leads(2, "t") && cluster.nowMs() < 60_000) {
      fetch(0); // keeps its round recent
    }
    assertThat(cluster.produceAll(2, "t", "v")).isEqualTo(Errors.NONE);

    assertThat(deleteAll(1)).isEqualTo(NOT_LEADER);
    assertThat(deleteAll(2)).isEqualTo(Errors.NONE);
  }

  @Test
  void aConfirmedLeaderDeletesRecords() throws IOException {
    startWith();
    produce(2);
    loseQuorum();

    assertThat(deleteAll(1)).isEqualTo(Errors.NONE);
    assertThat(cluster.offset(1, "t", ListOffsetsRequest.EARLIEST_TIMESTAMP)).isEqualTo(2L);
  }

  private Errors deleteAll(int broker) {
    var partition = new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(-1);
    var topic = new DeleteRecordsRequestData.DeleteRecordsTopic().setName("t");
    var request =
        new DeleteRecordsRequestData()
            .setTimeoutMs(10_000)
            .setTopics(List.of(topic.setPartitions(List.of(partition))));
    var response =
        cluster
            .cluster()
            .call(broker, ApiKeys.DELETE_RECORDS, 2, request, DeleteRecordsResponseData.class);
    return Errors.forCode(response.topics().find("t").partitions().find(0).errorCode());
  }

  @Test
  void aDeposedLeaderReportsNoGapWhereItsSuccessorTookABatch() throws IOException {
    startWith();
    assertThat(cluster.produceNext(1, "t", 0, "v")).isEqualTo(Errors.NONE);
    cluster.cut(1, CONTROLLER);
    long deadlineMs = cluster.nowMs() + 30_000;
    while (!cluster.leads(2, "t") && cluster.nowMs() < deadlineMs) {
      fetch(0); // keeps its round recent
    }
    assertThat(cluster.produceNext(2, "t", 1, "v")).isEqualTo(Errors.NONE);

    assertThat(cluster.produceNext(1, "t", 2, "v")).isEqualTo(NOT_LEADER);
    assertThat(cluster.produceNext(2, "t", 2, "v")).isEqualTo(Errors.NONE);
  }

  @Test
  void aConfirmedLeaderReportsAGapInTheSequence() throws IOException {
    startWith();
    loseQuorum();
    assertThat(cluster.produceNext(1, "t", 0, "v")).isEqualTo(Errors.NONE);

    assertThat(cluster.produceNext(1, "t", 2, "v")).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(cluster.produceNext(1, "t", 1, "v")).isEqualTo(Errors.NONE);
  }

  @Test
  void aFetchBeyondTheLogEndIsNotOutOfRange() throws IOException {
    startWith();
    loseQuorum();

    assertThat(fetch(0)).isEqualTo(Errors.NONE);
    assertThat(fetch(1)).isEqualTo(NOT_LEADER);
  }

  @Test
  void partitionsThatCannotBeConfirmedStopAndDelayNoOther() throws IOException {
    startWith();
    cluster.create("single", List.of(1));
    cluster.create("unclean", List.of(1, 2), "unclean.leader.election.enable", "true");
    cluster.create("pair", List.of(1, 2));
    cluster.create(
        "majority", List.of(1, 2, 3), "tidemark.commit.slack", "1", "min.insync.replicas", "2");
    loseQuorum();
    cluster.broker(3).kill();
    cluster.runForMs(3_100);
    assertThat(write("t", 1)).isEqualTo(NOT_LEADER);
    long startMs = cluster.nowMs();

    for (String topic : List.of("t", "single", "unclean")) {
      assertThat(write(topic, 1)).as(topic).isEqualTo(NOT_LEADER);
      assertThat(cluster.endOffset(1, topic)).isZero();
    }
    assertThat(write("pair", 1)).isEqualTo(Errors.NONE);
    assertThat(write("majority", 1)).isEqualTo(Errors.NONE);
    assertThat(cluster.nowMs() - startMs).isLessThan(100);
  }

  @ParameterizedTest
  @CsvSource({"strict,4", "on,3"})
  void theConfigOrAnOldLevelKeepsTheLeaseStrict(String lease, int level) throws IOException {
    start(3, Map.of("tidemark.leader.lease", lease));
    assertThat(cluster.setFeature("tidemark.version", level)).isEqualTo(Errors.NONE);
    cluster.runForMs(1_000);
    loseQuorum();

    assertThat(write("t", -1)).isEqualTo(NOT_LEADER);
  }

  @Test
  void shareLocksOutliveTheController() throws IOException {
    startWith();
    ShareClient first = member("a");
    produce(10);
    assertThat(first.fetch(1)).containsExactly("0-9#1");
    ClusterDriver.Exchange waiting = first.startFetch(1);
    loseQuorum();

    assertThat(first.acquired(waiting)).isEmpty();
    produce(5);
    assertThat(member("b").fetch(1)).containsExactly("10-14#1");
    assertThat(first.acknowledge(1, 0, 9, AcknowledgeType.ACCEPT)).isEqualTo(Errors.NONE);
  }

  @Test
  void aShareGroupStartsWithoutAController() throws IOException {
    startWith();
    loseQuorum();
    produce(3);

    assertThat(member("a").fetch(1)).containsExactly("0-2#1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noMemberExpiresForTimeInWhichItWasNotServed(boolean looksForCoordinator) throws IOException {
    start(3, Map.of("tidemark.leader.lease", "strict"));
    ShareClient member = member("a");
    int epoch = member.heartbeat(0).memberEpoch();
    loseQuorum();
    for (int i = 0; i < 12; i++) {
      if (looksForCoordinator && i > 0) {
        var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g"));
        var response = member.call(1, request, FindCoordinatorResponseData.class);
        assertThat(response.coordinators().get(0).errorCode())
            .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
      } else {
        var request = member.heartbeatRequest(epoch);
        assertThat(member.call(1, request, ShareGroupHeartbeatResponseData.class).errorCode())
            .isEqualTo(Errors.NOT_COORDINATOR.code());
      }
      cluster.runForMs(5_000);
    }
    cluster.broker(CONTROLLER).start();
    cluster.runForMs(3_000);

    for (int i = 0; i < 6; i++) {
      assertThat(member.heartbeat(epoch).errorCode()).isZero();
      cluster.runForMs(10_000);
    }
    cluster.runForMs(50_000);
    assertThat(member.heartbeat(epoch).errorCode()).isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
  }

  @Test
  void aTransactionCommitsWithoutAController() throws IOException {
    ReplicaStage stage =
        new ReplicaStage(
            new StagePlan(
                1,
                Collections.nCopies(3, Map.of("tidemark.leader.lease", "on")),
                Map.of(),
                "events",
                List.of(1, 2, 3),
                Map.of()));
    stage.createTransactionLog(List.of(2, 3, 1), Map.of());
    stage.node(CONTROLLER).machine().freeze();
    stage.await("the leases to end", () -> !stage.hasLease(1) && !stage.hasLease(2));
    TransactionClient producer = new TransactionClient(stage, "shop", true);

    PendingCall init = producer.init();
    stage.settle();
    producer.write(1, (short) -1, new SimpleRecord("a".getBytes(UTF_8)));
    stage.settle();
    PendingCall commit = producer.end(true);
    stage.settle();

    assertThat(List.of(init.outcome(), commit.outcome())).containsOnly("NONE");
    assertThat(stage.log(3)).map(String::valueOf).containsExactly("0:a", "0:(commit)");
  }

  @Test
  void aFollowerThatPausesOrReconnectsFailsNoWrite() throws IOException {
    startWith();
    loseQuorum();

    for (int i = 0; i < 3; i++) {
      cluster.broker(3).machine().freeze();
      ClusterDriver.Exchange write = cluster.produce(1, "t", -1, 30_000, "v");
      cluster.runForMs(1_200);
      cluster.broker(3).machine().wake();
      assertThat(cluster.awaitResult(write)).isEqualTo(Errors.NONE);
    }
    cluster.runForMs(500);
    cluster.cluster().network.resetBetween("n1", "n2");
    assertThat(write("t", -1)).isEqualTo(Errors.NONE);
  }

  @Test
  void anIsolatedLeaderReleasesItsOnlyWrite() throws IOException {
    startWith();
    List.of(2, 3, CONTROLLER).forEach(other -> cluster.cut(1, other));
    long startMs = cluster.nowMs();

    assertThat(write("t", -1)).isEqualTo(NOT_LEADER);
    assertThat(cluster.nowMs() - startMs).isLessThan(4_000);
  }

  @Test
  void aRenewalCompletesAWriteWithAcksOne() throws IOException {
    startWith();
    loseQuorum();
    cluster.cut(1, 3);
    ClusterDriver.Exchange write = cluster.produce(1, "t", 1, 30_000, "v");
    cluster.runForMs(10);

    cluster.broker(CONTROLLER).start();

    assertThat(cluster.awaitResult(write)).isEqualTo(Errors.NONE);
    assertThat(cluster.highWatermark(1, "t")).isZero();
  }

  @Test
  void aControllerThatWakesMovesNoLeader() throws IOException {
    startWith();
    cluster.broker(CONTROLLER).machine().freeze();
    cluster.runForMs(15_000);

    cluster.broker(CONTROLLER).machine().wake();

    for (int i = 0; i < 50; i++) {
      assertThat(write("t", 1)).isEqualTo(Errors.NONE);
      cluster.runForMs(100);
    }
  }

  @Test
  void aDeadMemberExpiresBetweenRecurringRejections() throws IOException {
    startWith();
    ShareClient dead = member("dead");
    int epoch = dead.heartbeat(0).memberEpoch();
    ShareClient live = member("live");
    loseQuorum();

    for (int i = 0; i < 3; i++) {
      cluster.broker(3).machine().freeze();
      assertThat(live.heartbeat(0).errorCode()).isEqualTo(Errors.NOT_COORDINATOR.code());
      cluster.broker(3).machine().wake();
      cluster.runForMs(20_000);
    }

    assertThat(dead.heartbeat(epoch).errorCode()).isEqualTo(Errors.UNKNOWN_MEMBER_ID.code());
  }

  @Test
  void aDeposedCoordinatorDoesNotJudgeAnIdThatItDoesNotKnow() throws IOException {
    startWith();
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1, 2, 3));
    cluster.cut(1, CONTROLLER);
    cluster.runForMs(10_000);
    ShareClient client = new ShareClient(cluster, "a", "t");

    for (int i = 0; i < 2; i++) { // only the first one waits for a proof
      var end = new EndTxnRequestData().setTransactionalId("shop").setProducerId(1);
      assertThat(client.call(1, end, EndTxnResponseData.class).errorCode())
          .isEqualTo(Errors.NOT_COORDINATOR.code());
    }
  }
}
