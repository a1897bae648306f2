package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.HeapBudget;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Share groups together with silent members, changed configs, deletions, quotas and a small heap.
 */
class ShareGroupCrossingsTest extends ShareGroupFixture {
  /**
   * Returns a new member, after one that accepted offsets 0 to 4 has expired with its connection
   * open.
   */
  private ShareClient afterASilentMember() throws IOException {
    start(3, Map.of());
    ShareClient silent = member("a");
    produce(5);
    assertThat(silent.fetch(1)).containsExactly("0-4#1");
    silent.acknowledge(1, 0, 4, ACCEPT);
    cluster.runForMs(50_000);
    return new ShareClient(cluster, "b", "t");
  }

  private static List<String> next(ShareClient client, int broker) {
    return client.until(
        () -> client.fetch(broker), all -> !all.isEmpty() && all.get(0).contains("#"));
  }

  private static void deleteGroup(ShareClient client) {
    client.until(
        () ->
            client.callGroup(
                1,
                new DeleteGroupsRequestData().setGroupsNames(List.of("g")),
                DeleteGroupsResponseData.class),
        deleted -> deleted.results().find("g").errorCode() == 0);
  }

  private void addQueueOn(int broker) {
    cluster.create("dlq.t", List.of(broker), "errors.deadletterqueue.group.enable", "true");
    configure("errors.deadletterqueue.topic.name", "dlq.t");
  }

  @Test
  void aResetAppliesAlthoughASilentMemberKeepsThePartitionOpen() throws IOException {
    ShareClient b = afterASilentMember();

    assertThat(b.reset(0)).isEqualTo(Errors.NONE);

    assertThat(next(b.join(), 1)).containsExactly("0-4#1");
  }

  @Test
  void aDeletedGroupStartsAgainAlthoughASilentMemberKeepsThePartitionOpen() throws IOException {
    ShareClient b = afterASilentMember();

    deleteGroup(b);
    produce(1);

    assertThat(next(b.join(), 1)).containsExactly("0-5#1");
  }

  @Test
  void aDeletedGroupsDeadLettersDoNotChangeItsSuccessor() throws IOException {
    start(3, Map.of());
    addQueueOn(3);
    ShareClient a = member("a");
    produce(5);
    a.fetch(1);
    cluster.broker(3).kill();
    a.acknowledge(1, 0, 3, ACCEPT);
    a.acknowledge(1, 4, 4, REJECT);
    a.leave();
    deleteGroup(a);
    ShareClient b = member("b");

    cluster.broker(3).start();
    cluster.runForMs(10_000);

    assertThat(next(b, 1)).containsExactly("0-4#1");
  }

  @Test
  void theStoredStartOffsetIsExactOnceTheMembersHaveLeft() throws IOException {
    start(1, Map.of());
    ShareClient a = member("a");
    produce(5);
    a.fetch(1);
    a.acknowledge(1, 0, 4, ACCEPT);

    a.crash();
    cluster.runForMs(1_000);

    assertThat(new ShareClient(cluster, "b", "t").progress(1)).containsExactly(5L, 0L);
  }

  @Test
  void deadLetterConfigsOfTheBrokersApplyWithoutARestart() throws IOException {
    start(1, Map.of());
    configure("errors.deadletterqueue.topic.name", "dead.t");
    ShareClient a = member("a");
    produce(1);
    a.fetch(1);
    cluster.configure(
        ConfigResource.Type.BROKER, "", "errors.deadletterqueue.topic.name.prefix", "dead.");
    cluster.configure(
        ConfigResource.Type.BROKER, "", "errors.deadletterqueue.auto.create.topics.enable", "true");
    cluster.runForMs(200);

    a.acknowledge(1, 0, 0, REJECT);

    cluster.await(() -> cluster.leads(1, "dead.t") && cluster.endOffset(1, "dead.t") == 1);
  }

  @Test
  void lettersWaitWhileTheirQueueIsFenced() throws IOException {
    LinkedClusters both = new LinkedClusters();
    cluster = both.source;
    for (String topic : List.of("t", "__consumer_offsets", STATE)) {
      cluster.create(topic, LinkedClusters.ALL);
    }
    configure("share.auto.offset.reset", "earliest");
    addQueueOn(1);
    produce(5);
    ShareClient a = member("a");
    next(a, 1);
    LinkedClusters.setState(cluster, "dlq.t", "fenced");
    cluster.runForMs(500);

    a.acknowledge(1, 0, 4, REJECT);
    cluster.runForMs(3_000);
    assertThat(cluster.endOffset(1, "dlq.t")).isZero();
    LinkedClusters.setState(cluster, "dlq.t", "writable");

    cluster.await(() -> cluster.endOffset(1, "dlq.t") == 5);
  }

  @ParameterizedTest
  @CsvSource({"1, 7200000", "3, -7200000"})
  void aWrongClockLosesNoLetter(int broker, long jumpMs) throws IOException {
    start(3, Map.of());
    addQueueOn(3);
    configure("errors.deadletterqueue.copy.record.enable", true);
    produce(2);
    ShareClient a = member("a");
    next(a, 1);
    cluster.broker(broker).machine().clock().jumpWallMs(jumpMs);

    a.acknowledge(1, 0, 1, REJECT);
    cluster.runForMs(1_000);

    assertThat(cluster.read(3, "dlq.t")).containsExactly("v0", "v1");
    assertThat(a.progress(1).get(1)).isZero();
  }

  @Test
  void aLetterThatTheQueueRejectsTakesNoOthersWithIt() throws IOException {
    start(1, Map.of());
    cluster.create(
        "dlq.t",
        List.of(1),
        "errors.deadletterqueue.group.enable",
        "true",
        "max.message.bytes",
        "2000");
    configure("errors.deadletterqueue.topic.name", "dlq.t");
    configure("errors.deadletterqueue.copy.record.enable", true);
    SimpleRecord[] records = records(5, i -> "k" + i);
    records[2] = new SimpleRecord(1L, new byte[3_000]);
    cluster.produceAll(1, "t", MemoryRecords.withRecords(Compression.NONE, records));
    ShareClient a = member("a");
    next(a, 1);

    a.acknowledge(1, 0, 4, REJECT);
    cluster.runForMs(5_000);

    assertThat(cluster.endOffset(1, "dlq.t")).isEqualTo(4);
    assertThat(a.progress(1).get(1)).as("the lag, while the fifth letter waits").isPositive();
  }

  @Test
  void aLateCopyOfAResetChangesNothing() throws IOException {
    start(1, Map.of());
    ShareClient a = new ShareClient(cluster, "a", "t");
    a.until(() -> a.reset(0), error -> error == Errors.NONE);
    produce(2);
    a.join().fetch(1);
    a.acknowledge(1, 0, 1, ACCEPT);
    a.crash();

    a.repeatInitialization(0);

    assertThat(a.fetch(1)).isEmpty();
  }

  @Test
  void acknowledgementsFollowTheLatestConfigs() throws IOException {
    start(1, Map.of());
    configure("share.record.lock.duration.ms", 5_000);
    ShareClient a = member("a");
    produce(2);
    a.fetch(1);
    addQueueOn(1);
    configure("share.record.lock.duration.ms", 60_000);

    a.acknowledge(1, 0, 0, REJECT);
    a.acknowledge(1, 1, 1, RENEW);
    cluster.runForMs(6_000);

    assertThat(cluster.endOffset(1, "dlq.t")).isEqualTo(1);
    assertThat(member("b").fetch(1)).isEmpty();
  }

  @Test
  void theLagLeavesOutOffsetsThatCompactionHasRemoved() throws IOException {
    start(
        1,
        Map.of("log.cleaner.backoff.ms", "500"),
        "cleanup.policy",
        "compact",
        "internal.segment.bytes",
        "12000",
        "min.cleanable.dirty.ratio",
        "0.01");
    put(1, key -> "first");
    for (int i = 0; i < 3; i++) {
      put(50, key -> "k");
    }
    put(150, key -> key == 0 ? "k" : "a" + key);
    put(150, key -> "b" + key);
    cluster.await(() -> cluster.leader(1, "t").log().compaction().cleanEndOffset() >= 300);
    ShareClient a = member("a").with(request -> request.setMaxRecords(1));
    ArrayDeque<String> held = new ArrayDeque<>();
    for (int i = 0; i < 7; i++) {
      a.fetch(1).forEach(held::push);
    }

    for (String range : held) {
      String[] numbers = range.split("[-#]", -1);
      assertThat(a.acknowledge(1, Long.parseLong(numbers[0]), Long.parseLong(numbers[1]), ACCEPT))
          .isEqualTo(Errors.NONE);
    }

    a.until(() -> a.progress(1), progress -> progress.get(1) == 0);
  }

  @Test
  void aRejectedRecordIsDeadLetteredAlthoughItIsDeletedAndItsLeaderFails() throws IOException {
    start(3, Map.of());
    addQueueOn(3);
    ShareClient a = member("a");
    produce(1);
    a.fetch(1);
    cluster.broker(3).kill();
    assertThat(a.acknowledge(1, 0, 0, REJECT)).isEqualTo(Errors.NONE);
    produce(2);
    a.deleteRecordsBelow(2);
    a.fetch(1);
    a.acknowledge(1, 2, 2, ACCEPT);

    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "t"));
    cluster.broker(3).start();
    cluster.broker(1).start();
    cluster.await(() -> cluster.leads(3, "dlq.t"));

    a.until(
        () -> {
          a.fetch(2);
          return cluster.endOffset(3, "dlq.t");
        },
        letters -> letters > 0);
  }

  @Test
  void aLockedRecordThatIsDeletedCanStillBeRejected() throws IOException {
    start(1, Map.of());
    addQueueOn(1);
    ShareClient a = member("a");
    produce(1);
    a.fetch(1);
    produce(2);
    a.deleteRecordsBelow(2);
    a.fetch(1);

    assertThat(a.acknowledge(1, 0, 0, REJECT)).isEqualTo(Errors.NONE);

    cluster.await(() -> cluster.endOffset(1, "dlq.t") == 1);
    assertThat(next(a, 1)).containsExactly("2-2#1");
  }

  @Test
  void aBatchCanBePartlyDeletedWhileItsReleaseIsBeingStored() throws IOException {
    start(3, Map.of());
    ShareClient a = member("a").with(request -> request.setBatchSize(1));
    ShareClient b = member("b");
    produce(1);
    produce(10);
    assertThat(a.fetch(1)).containsExactly("0-0#1", "1-10#1");
    assertThat(b.fetch(1)).isEmpty();
    a.acknowledge(1, 0, 0, AcknowledgeType.RELEASE);
    b.deleteRecordsBelow(5);
    cluster.cut(1, 2);
    a.startAcknowledging(1, 1, 10, AcknowledgeType.RELEASE);
    cluster.runForMs(10);

    List<String> acquired = new ArrayList<>(b.fetch(1));
    cluster.heal();

    b.until(() -> acquired.addAll(b.fetch(1)), any -> !acquired.isEmpty());
    assertThat(acquired).containsExactly("5-10#2");
  }

  @Test
  void aGroupThatFillsTheHeapHoldsUpNoOtherGroup() throws IOException {
    start(1, Map.of());
    cluster.broker(1).limitHeap(new HeapBudget(8 << 20));
    restart();
    ShareClient a = member("a");
    produce(2_000);
    var reset = new AlterShareGroupOffsetsRequestData().setGroupId("other");
    reset
        .topics()
        .add(
            new AlterShareGroupOffsetsRequestTopic()
                .setTopicName("t")
                .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition())));
    a.call(1, reset, AlterShareGroupOffsetsResponseData.class);
    ShareClient other =
        new ShareClient(cluster, "b", "t").with(request -> request.setGroupId("other"));
    assertThat(a.fetch(1)).containsExactly("0-1999#1");

    assertThat(other.fetch(1)).containsExactly("0-1999#1");
  }

  @Test
  void aRejectedSessionIsNotKeptForAsLongAsItsFetchWouldWait() throws IOException {
    start(1, Map.of("group.share.max.share.sessions", "1", "group.share.max.size", "1"));
    member("a").fetch(1);

    assertThat(
            new ShareClient(cluster, "b", "t")
                .with(request -> request.setMaxWaitMs(Integer.MAX_VALUE))
                .fetch(1))
        .containsExactly("SHARE_SESSION_LIMIT_REACHED");
  }

  @Test
  void aProducerQuotaDoesNotMultiplyDeadLetters() throws IOException {
    start(3, Map.of());
    addQueueOn(3);
    configure("errors.deadletterqueue.copy.record.enable", true);
    ShareClient a = member("a");
    cluster.produceAll(1, "t", Collections.nCopies(100, "x".repeat(10_000)).toArray(String[]::new));
    cluster.callController(
        new AlterClientQuotasRequestData()
            .setEntries(
                List.of(
                    new AlterClientQuotasRequestData.EntryData()
                        .setEntity(
                            List.of(
                                new AlterClientQuotasRequestData.EntityData()
                                    .setEntityType("client-id")
                                    .setEntityName(null)))
                        .setOps(
                            List.of(
                                new AlterClientQuotasRequestData.OpData()
                                    .setKey("producer_byte_rate")
                                    .setValue(10_000))))));
    cluster.runForMs(500);
    a.fetch(1);

    a.acknowledge(1, 0, 99, REJECT);
    cluster.runForMs(200_000);

    assertThat(cluster.endOffset(3, "dlq.t")).isEqualTo(100);
  }

  @Test
  void aTopologyWithAnInvalidInternalTopicIsRejected() throws IOException {
    start(1, Map.of());
    ShareClient a = member("a");
    var config =
        new StreamsGroupHeartbeatRequestData.KeyValue().setKey("retention.ms").setValue("1");
    for (TopicInfo topic :
        List.of(
            new TopicInfo().setName("r").setPartitions(-1),
            new TopicInfo().setName("r").setTopicConfigs(List.of(config, config)))) {
      var join =
          new StreamsGroupHeartbeatRequestData()
              .setGroupId("app")
              .setMemberId("m")
              .setRebalanceTimeoutMs(1_000)
              .setActiveTasks(List.of())
              .setStandbyTasks(List.of())
              .setWarmupTasks(List.of())
              .setTopology(
                  new Topology()
                      .setSubtopologies(
                          List.of(
                              new Subtopology()
                                  .setSubtopologyId("0")
                                  .setSourceTopics(List.of("t"))
                                  .setRepartitionSinkTopics(List.of("r")),
                              new Subtopology()
                                  .setSubtopologyId("1")
                                  .setRepartitionSourceTopics(List.of(topic)))));

      assertThat(a.call(1, join, StreamsGroupHeartbeatResponseData.class).errorCode())
          .isEqualTo(Errors.STREAMS_INVALID_TOPOLOGY.code());
    }
  }
}
