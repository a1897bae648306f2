package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.HeapBudget;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Share groups on brokers in virtual time: locks, failovers, dead letters and admin requests. */
class ShareGroupTest extends ShareGroupFixture {
  @Test
  void aRecordHasOneHolderUntilItIsReleasedOrItsLockExpires() throws IOException {
    start(1, Map.of());
    configure("share.record.lock.duration.ms", 5_000);
    ShareClient a = member("a");
    ShareClient b = member("b");
    produce(3);

    assertThat(a.fetch(1)).containsExactly("0-2#1");
    assertThat(b.fetch(1)).isEmpty();
    assertThat(b.acknowledge(1, 0, 0, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
    assertThat(a.acknowledge(1, 0, 0, ACCEPT)).isEqualTo(Errors.NONE);
    assertThat(a.acknowledge(1, 1, 1, RELEASE)).isEqualTo(Errors.NONE);
    assertThat(b.fetch(1)).containsExactly("1-1#2");
    assertThat(b.acknowledge(1, 1, 1, ACCEPT)).isEqualTo(Errors.NONE);
    cluster.runForMs(3_000);
    assertThat(a.acknowledge(1, 2, 2, RENEW)).isEqualTo(Errors.NONE);
    cluster.runForMs(3_000);
    assertThat(b.fetch(1)).isEmpty();
    cluster.runForMs(2_000);
    assertThat(b.fetch(1)).containsExactly("2-2#2");
    assertThat(a.progress(1)).containsExactly(2L, 1L);
  }

  @Test
  void aWaitingFetchGetsNewRecordsAndThoseOfAMemberThatDisconnects() throws IOException {
    start(1, Map.of());
    ShareClient a = member("a").with(request -> request.setMaxWaitMs(20_000));
    ShareClient b = member("b").with(request -> request.setMaxWaitMs(20_000));
    long startMs = cluster.nowMs();
    var first = a.startFetch(1);
    cluster.runForMs(500);
    var second = b.startFetch(1);
    produce(2);
    assertThat(a.acquired(first)).containsExactly("0-1#1");

    a.crash();

    assertThat(b.acquired(second)).containsExactly("0-1#2");
    assertThat(cluster.nowMs() - startMs).isLessThan(2_000);
  }

  @Test
  void oneLimitCoversThePartitionsOfAllShards() throws IOException {
    start(1, Map.of());
    cluster.broker(1).drawShards(() -> 4);
    restart();
    cluster.create("wide", 4, List.of(1));
    ShareClient a =
        new ShareClient(cluster, "a", "wide")
            .join()
            .with(request -> request.setMaxRecords(3).setShareAcquireMode((byte) 1));
    assertThat(a.fetch(1)).isEmpty();
    for (int i = 0; i < 4; i++) {
      var request = ClusterDriver.produceRequest("wide", -1, 1_000, "x", "y");
      request
          .topicData()
          .iterator()
          .next()
          .setTopicId(cluster.topicId("wide"))
          .partitionData()
          .get(0)
          .setIndex(i);
      a.call(1, request, ProduceResponseData.class);
    }

    assertThat(a.fetch(1)).containsExactlyInAnyOrder("0-1#1", "0-0#1");
    assertThat(a.with(request -> {}).fetch(1)).containsExactlyInAnyOrder("1-1#1", "0-1#1", "0-1#1");
  }

  @Test
  void acceptedRecordsStayFinishedWhenTheLeaderAndTheCoordinatorFail() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a");
    produce(4);
    assertThat(a.fetch(1)).containsExactly("0-3#1");
    cluster.broker(2).kill();
    assertThat(a.acknowledge(1, 1, 2, ACCEPT)).isEqualTo(Errors.NONE);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr("t").size() == 3 && cluster.isr(STATE).size() == 3);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));

    assertThat(a.until(() -> a.fetch(2), all -> !all.isEmpty())).containsExactly("0-0#1", "3-3#1");
  }

  @Test
  void anAcknowledgementWaitsUntilItIsStored() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a");
    produce(1);
    assertThat(a.fetch(1)).containsExactly("0-0#1");
    cluster.cut(1, 2);

    var accept = a.startAcknowledging(1, 0, 0, ACCEPT);
    cluster.runForMs(500);
    assertThat(accept.isDone()).isFalse();
    cluster.heal();

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
  }

  @Test
  void anInternalErrorOfTheShareCoordinatorEndsNoLock() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a");
    ShareClient b = member("b");
    produce(2);
    assertThat(a.fetch(1)).containsExactly("0-1#1");
    ExceptionTrap trap = ExceptionTrap.within("HostedOffsetsPartitions", PortCall.CLOCK);
    cluster.broker(2).machine().setTrap(trap, (shard, failure) -> {});

    Errors result = a.acknowledge(1, 0, 0, RELEASE);

    assertThat(trap.thrown()).isNotNull();
    assertThat(b.until(() -> b.fetch(1), all -> !all.isEmpty())).containsExactly("0-0#2");
    assertThat(result).isEqualTo(Errors.NONE);
  }

  @Test
  void repeatedInternalErrorsOfTheShareCoordinatorDoNotEndTheConsumer() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a");
    produce(1);
    assertThat(a.fetch(1)).containsExactly("0-0#1");
    ExceptionTrap trap = ExceptionTrap.within("HostedOffsetsPartitions", PortCall.CLOCK);

    var release = a.startAcknowledging(1, 0, 0, RELEASE);
    for (int attempt = 0; attempt < 4; attempt++) {
      for (int id = 1; id <= 3; id++) { // each failure moves the coordinator
        cluster.broker(id).machine().setTrap(trap, (shard, failure) -> {});
      }
      for (int ms = 0; ms < 3_000 && trap.thrown() == null; ms++) {
        cluster.runForMs(1);
      }
      assertThat(trap.thrown()).as("attempt %d", attempt).isNotNull();
      trap = trap.again();
    }

    assertThat(a.errorOf(release)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(a.until(() -> a.fetch(1), all -> !all.isEmpty()))
        .singleElement()
        .asString()
        .startsWith("0-0#");
  }

  @Test
  void aGroupThatStartsAtTheEndKeepsThatOffsetThroughAFailover() throws IOException {
    start(3, Map.of());
    configure("share.auto.offset.reset", "latest");
    produce(2);
    ShareClient a = member("a");
    assertThat(a.fetch(1)).isEmpty();
    produce(2);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));

    assertThat(a.until(() -> a.fetch(2), all -> !all.isEmpty())).containsExactly("2-3#1");
  }

  @Test
  void aGroupCanStartAtAnAge() throws IOException {
    start(1, Map.of(), "message.timestamp.type", "LogAppendTime");
    configure("share.auto.offset.reset", "by_duration:PT20S");
    produce(2);
    cluster.runForMs(30_000);
    produce(2);

    assertThat(member("a").fetch(1)).containsExactly("2-3#1");
  }

  @Test
  void rejectedAndExhaustedRecordsReachTheDeadLetterQueueOnAnotherBroker() throws IOException {
    start(3, Map.of());
    cluster.create("dlq.t", List.of(3, 2, 1), "errors.deadletterqueue.group.enable", "true");
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    configure("errors.deadletterqueue.copy.record.enable", true);
    configure("share.delivery.count.limit", 2);
    ShareClient a = member("a");
    produce(3);
    assertThat(a.fetch(1)).containsExactly("0-2#1");
    a.acknowledge(1, 0, 0, ACCEPT);
    a.acknowledge(1, 1, 1, REJECT);
    a.acknowledge(1, 2, 2, RELEASE);
    assertThat(a.fetch(1)).containsExactly("2-2#2");
    a.acknowledge(1, 2, 2, RELEASE);

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
    assertThat(cluster.read(3, "dlq.t")).containsExactly("v1", "v2");
    assertThat(a.fetch(1)).isEmpty();
  }

  @Test
  void underKafkasRuleARecordIsFinishedAtItsDeliveryLimit() throws IOException {
    start(1, KAFKAS_RULE);
    configure("share.delivery.count.limit", 2);
    ShareClient a = member("a");
    produce(1);
    assertThat(a.fetch(1)).containsExactly("0-0#1");
    cluster.runForMs(31_000);
    assertThat(a.fetch(1)).containsExactly("0-0#2");

    cluster.runForMs(31_000);

    assertThat(a.fetch(1)).isEmpty();
    assertThat(a.progress(1)).last().isEqualTo(0L);
  }

  @Test
  void underKafkasRuleTheLettersForAMisconfiguredQueueAreDropped() throws IOException {
    start(1, KAFKAS_RULE);
    cluster.create("dlq.t", List.of(1));
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    ShareClient a = member("a");
    produce(1);
    assertThat(a.fetch(1)).containsExactly("0-0#1");

    a.acknowledge(1, 0, 0, REJECT);

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
    assertThat(cluster.endOffset(1, "dlq.t")).isZero();
  }

  @Test
  void anEmptyGroupCanBeResetAndDeleted() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a");
    produce(3);
    a.fetch(1);
    a.acknowledge(1, 0, 2, ACCEPT);
    assertThat(a.reset(1)).isEqualTo(Errors.NON_EMPTY_GROUP);
    a.leave();

    assertThat(a.reset(1)).isEqualTo(Errors.NONE);
    assertThat(a.join().fetch(1)).containsExactly("1-2#1");
    a.acknowledge(1, 1, 2, ACCEPT);
    a.leave();
    var deleted =
        a.callGroup(
            1,
            new DeleteGroupsRequestData().setGroupsNames(List.of("g")),
            DeleteGroupsResponseData.class);

    assertThat(deleted.results().find("g").errorCode()).isZero();
    assertThat(a.join().fetch(1)).containsExactly("0-2#1");
  }

  @Test
  void aLateCopyOfTheInitializationChangesNothing() throws IOException {
    start(1, Map.of());
    ShareClient a = member("a");
    produce(2);
    a.fetch(1);
    a.acknowledge(1, 0, 1, ACCEPT);

    a.repeatInitialization(-1);

    assertThat(a.progress(1)).last().isEqualTo(0L);
  }

  @Test
  void aRecreatedTopicStartsWithoutState() throws IOException {
    start(1, Map.of());
    ShareClient a = member("a");
    produce(2);
    a.fetch(1);
    a.acknowledge(1, 0, 1, ACCEPT);
    a.leave();

    cluster.delete("t");
    a.until(() -> a.progress(1), List::isEmpty);
    cluster.create("t", List.of(1));
    produce(1);

    assertThat(a.join().fetch(1)).containsExactly("0-0#1");
  }

  @Test
  void theStateTopicShrinksAndIsLoadedFromItsStart() throws IOException {
    start(
        1,
        Map.of(
            "share.coordinator.snapshot.update.records.per.snapshot",
            "2",
            "share.coordinator.state.topic.prune.interval.ms",
            "1000"));
    ShareClient a = member("a");
    for (int i = 0; i < 10; i++) {
      produce(1);
      a.fetch(1);
      a.acknowledge(1, i, i, ACCEPT);
    }
    cluster.await(() -> cluster.leader(1, STATE).log().logStartOffset() > 5);

    restart();
    a.crash();

    assertThat(a.progress(1)).last().isEqualTo(0L);
    assertThat(a.fetch(1)).isEmpty();
  }

  @Test
  void sessionsAndSharePartitionsAreRejectedPastTheirLimitsUntilOthersEnd() throws IOException {
    start(1, Map.of("group.share.max.share.sessions", "1", "group.share.max.size", "1"));
    cluster.broker(1).limitHeap(new HeapBudget(8 << 20));
    restart();
    cluster.create("wide", 40, List.of(1));
    ShareClient a = new ShareClient(cluster, "a", "wide").join();

    assertThat(a.fetch(1)).containsOnly("REPLICA_NOT_AVAILABLE").hasSize(8);
    assertThat(a.partitions().get(39).errorMessage()).contains("raise -Xmx");
    ShareClient b =
        new ShareClient(cluster, "b", "wide")
            .with(request ->
                request
                    .setShareSessionEpoch(0)
                    .topics()
                    .forEach(
                        topic -> topic.partitions().removeIf(one -> one.partitionIndex() < 39)));
    assertThat(b.fetch(1)).containsExactly("SHARE_SESSION_LIMIT_REACHED");
    a.crash();
    assertThat(b.fetch(1)).isEmpty();
  }

  @Test
  void bothKindsOfGroupNeedTheirFeature() throws IOException {
    start(1, Map.of());
    assertThat(cluster.setFeature("share.version", 0)).isEqualTo(Errors.NONE);
    assertThat(cluster.setFeature("streams.version", 0)).isEqualTo(Errors.NONE);
    cluster.runForMs(200);
    ShareClient a = new ShareClient(cluster, "a", "t");

    assertThat(a.heartbeat(0).errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
    assertThat(a.fetch(1)).containsExactly("UNSUPPORTED_VERSION");
    assertThat(
            a.call(
                    1,
                    new StreamsGroupHeartbeatRequestData(),
                    StreamsGroupHeartbeatResponseData.class)
                .errorCode())
        .isEqualTo(Errors.UNSUPPORTED_VERSION.code());
  }
}
