package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.config.HeapBudget;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.share.SharePartitionKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stalled partition or a greedy group leaves a broker's queues and budgets usable for others. */
class FairSharesTest extends ShareGroupFixture {
  private static final List<Integer> STALLED = List.of(2, 3, 1);
  private static final List<Integer> HEALTHY = List.of(2, 4, 1);

  /** In virtual time; far below any timeout. */
  private static final int PROMPT_MS = 100;

  private void startFourBrokers() throws IOException {
    cluster = new ClusterDriver(1, 4);
    cluster.create("t", List.of(1));
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1));
  }

  /** Partition 0 stalls once broker 2 is cut from broker 3, and partition 1 does not. */
  private void createStalledAndHealthy(String topic) {
    cluster.callController(AdminRequests.createTopic(topic, List.of(STALLED, HEALTHY), Map.of()));
    cluster.runForMs(1_000);
  }

  private ShareClient memberOf(String group, String topic) {
    cluster.configure(ConfigResource.Type.GROUP, group, "share.auto.offset.reset", "earliest");
    return new ShareClient(cluster, group, topic).inGroup(group).join();
  }

  /** Members of different groups that hold offset 0, and store their state in one partition. */
  private List<ShareClient> holders(int count, int statePartition) {
    List<ShareClient> members = new ArrayList<>();
    for (int i = 0; members.size() < count; i++) {
      String key = SharePartitionKey.asCoordinatorKey("g" + i, cluster.topicId("t"), 0);
      if (Utils.abs(key.hashCode()) % 2 == statePartition) {
        ShareClient member = memberOf("g" + i, "t");
        assertThat(member.fetch(1)).containsExactly("0-0#1");
        members.add(member);
      }
    }
    return members;
  }

  private static List<ClusterDriver.Exchange> startAccepting(List<ShareClient> members) {
    return members.stream().map(one -> one.startAcknowledging(1, 0, 0, ACCEPT)).toList();
  }

  @Test
  void moreStalledGroupsThanConnectionsDelayNoGroupOfAnotherStatePartition() throws IOException {
    startFourBrokers();
    createStalledAndHealthy(STATE);
    produce(1);
    List<ShareClient> stalled = holders(40, 0);
    ShareClient bystander = holders(1, 1).get(0);
    cluster.cut(2, 3);
    var waiting = startAccepting(stalled);
    cluster.runForMs(PROMPT_MS);

    var accept = bystander.startAcknowledging(1, 0, 0, ACCEPT);
    cluster.runForMs(PROMPT_MS);

    assertThat(accept.isDone()).isTrue();
    assertThat(bystander.errorOf(accept)).isEqualTo(Errors.NONE);
    assertThat(waiting).noneMatch(ClusterDriver.Exchange::isDone);
    cluster.heal();
    assertThat(waiting).map(bystander::errorOf).containsOnly(Errors.NONE);
  }

  @Test
  void groupsOfOneStatePartitionWriteConcurrently() throws IOException {
    startFourBrokers();
    createStalledAndHealthy(STATE);
    produce(1);
    List<ShareClient> members = holders(8, 1);
    cluster.cluster().network.slow("n4", "n2", PROMPT_MS);

    var accepts = startAccepting(members);
    cluster.runForMs(4 * PROMPT_MS);

    assertThat(accepts).allMatch(ClusterDriver.Exchange::isDone);
    assertThat(accepts).map(members.get(0)::errorOf).containsOnly(Errors.NONE);
  }

  private ShareClient holderWithQueue(String group, List<Integer> replicas) {
    cluster.create("dlq." + group, replicas, "errors.deadletterqueue.group.enable", "true");
    cluster.configure(
        ConfigResource.Type.GROUP, group, "errors.deadletterqueue.topic.name", "dlq." + group);
    ShareClient member = memberOf(group, "t");
    assertThat(member.fetch(1)).containsExactly("0-0#1");
    return member;
  }

  @Test
  void aStalledDeadLetterQueueDelaysNoOther() throws IOException {
    startFourBrokers();
    cluster.create(STATE, List.of(1));
    produce(1);
    ShareClient stalled = holderWithQueue("a", STALLED);
    ShareClient bystander = holderWithQueue("b", HEALTHY);
    cluster.cut(2, 3);

    stalled.acknowledge(1, 0, 0, REJECT);
    cluster.await(() -> cluster.endOffset(2, "dlq.a") == 1);
    bystander.acknowledge(1, 0, 0, REJECT);
    cluster.runForMs(PROMPT_MS);

    assertThat(cluster.highWatermark(2, "dlq.a")).isZero();
    assertThat(cluster.highWatermark(2, "dlq.b")).isEqualTo(1);
  }

  private Errors call(TransactionRequests producer, TransactionRequests.Call call) {
    ApiMessage response = cluster.cluster().tryCall(1, call.api(), call.version(), call.data());
    producer.onSuccess(response);
    return TransactionRequests.errorOf(response);
  }

  private TransactionRequests transactionIn(String topic, List<Integer> replicas) {
    cluster.create(topic, replicas);
    cluster.runForMs(1_000);
    var producer = new TransactionRequests(topic, topic, false);
    assertThat(call(producer, producer.init(60_000))).isEqualTo(Errors.NONE);
    assertThat(call(producer, producer.addPartition(0))).isEqualTo(Errors.NONE);
    return producer;
  }

  @Test
  void aStalledMarkerDelaysNoTransactionOnOtherReplicas() throws IOException {
    startFourBrokers();
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1));
    TransactionRequests stalled = transactionIn("a", STALLED);
    TransactionRequests bystander = transactionIn("b", HEALTHY);
    cluster.cut(2, 3);

    assertThat(call(stalled, stalled.end(true))).isEqualTo(Errors.NONE);
    assertThat(call(bystander, bystander.end(true))).isEqualTo(Errors.NONE);
    cluster.runForMs(PROMPT_MS);

    assertThat(cluster.highWatermark(2, "a")).isZero();
    assertThat(cluster.highWatermark(2, "b")).isEqualTo(1);
    assertThat(call(bystander, bystander.addPartition(0))).isEqualTo(Errors.NONE);
  }

  @Test
  void aPartitionThatStallsAloneDelaysOtherMarkersOnlyBrieflyAndGetsItsOwnOnce()
      throws IOException {
    startFourBrokers();
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1));
    TransactionRequests stalled = transactionIn("a", STALLED);
    TransactionRequests bystander = transactionIn("b", STALLED);
    hold("a", FetchHold.HELD);

    assertThat(call(stalled, stalled.end(true))).isEqualTo(Errors.NONE);
    for (int markers = 1; markers <= 5; markers++) {
      assertThat(call(bystander, bystander.end(true))).isEqualTo(Errors.NONE);
      cluster.runForMs(500);
      assertThat(cluster.highWatermark(2, "b")).isEqualTo(markers);
      assertThat(call(bystander, bystander.addPartition(0))).isEqualTo(Errors.NONE);
    }
    assertThat(cluster.highWatermark(2, "a")).isZero();
    hold("a", FetchHold.NONE);
    cluster.runForMs(2_000);

    assertThat(cluster.endOffset(2, "a")).isOne();
    assertThat(call(stalled, stalled.addPartition(0))).isEqualTo(Errors.NONE);
    assertThat(call(stalled, stalled.end(true))).isEqualTo(Errors.NONE);
    cluster.runForMs(PROMPT_MS);
    assertThat(cluster.highWatermark(2, "a")).as("after an equal marker").isEqualTo(2);
  }

  @Test
  void aMarkerThatTakesLongToCommitIsAppendedOnce() throws IOException {
    startFourBrokers();
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1));
    TransactionRequests slow = transactionIn("a", STALLED);
    hold("a", FetchHold.HELD);

    assertThat(call(slow, slow.end(true))).isEqualTo(Errors.NONE);
    cluster.await(() -> cluster.highWatermark(2, "a") > 0);
    cluster.runForMs(1_000);

    assertThat(call(slow, slow.addPartition(0))).isEqualTo(Errors.NONE);
    assertThat(cluster.endOffset(2, "a")).isOne();
  }

  private void hold(String topic, FetchHold hold) {
    var follower = (PartitionFollower) cluster.broker(3).insight().replica(topic, 0);
    cluster.broker(3).dataShards().get(0).execute(() -> follower.hold(hold));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aClientThatLeaksGroupsOrTransactionalIdsLeavesRoomForAnother(boolean groups)
      throws IOException {
    start(1, Map.of());
    cluster.create(Topic.TRANSACTION_STATE_TOPIC_NAME, List.of(1));
    cluster.broker(1).limitHeap(new HeapBudget(512 << 10));
    restart();
    Function<String, TransactionRequests.Call> create =
        id ->
            groups
                ? new TransactionRequests.Call(8, commitOf(id))
                : new TransactionRequests(id, "t", false).init(60_000);
    Predicate<TransactionRequests.Call> leaker = clientOn("leaker");
    member("a").until(() -> leaker.test(create.apply("first")), Boolean::booleanValue);

    long admitted =
        IntStream.range(0, 400).filter(i -> leaker.test(create.apply("leak" + i))).count();

    assertThat(admitted).isBetween(40L, 300L);
    assertThat(clientOn("other").test(create.apply("wanted"))).isTrue();
    assertThat(leaker.test(create.apply("one more"))).isFalse();
    assertThat(leaker.test(create.apply("first"))).isTrue();
  }

  private static OffsetCommitRequestData commitOf(String group) {
    var topic =
        new OffsetCommitRequestTopic()
            .setName("t")
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
    return new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
  }

  /** Returns whether a call from a new host to broker 1 succeeds. */
  private Predicate<TransactionRequests.Call> clientOn(String host) {
    SimShard shard = cluster.cluster().newMachine(host).newShard("client");
    var peer =
        new PeerConnection(new VirtualDialer(shard), shard.timers(), "app", "n1", ClusterNode.PORT);
    return call -> {
      List<Boolean> result = new ArrayList<>();
      var handler =
          new PeerConnection.ResponseHandler() {
            @Override
            public void onResponse(ApiMessage response) {
              result.add(
                  response instanceof OffsetCommitResponseData commit
                      ? commit.topics().get(0).partitions().get(0).errorCode() == 0
                      : TransactionRequests.errorOf(response) == Errors.NONE);
            }

            @Override
            public void onFailed(PeerConnection.Failure failure) {
              throw new AssertionError(failure);
            }
          };
      shard.execute(
          () -> peer.send(call.api(), (short) call.version(), call.data(), 10_000, handler));
      cluster.await(() -> !result.isEmpty());
      return result.get(0);
    };
  }

  @Test
  void aGroupWithMoreSessionsThanMembersLeavesSlotsForAnother() throws IOException {
    start(1, Map.of("group.share.max.share.sessions", "10", "group.share.max.size", "2"));
    produce(1);
    AtomicInteger members = new AtomicInteger();
    ShareClient other = memberOf("other", "t");

    other.until(
        () -> new ShareClient(cluster, "m" + members.incrementAndGet(), "t").fetch(1),
        List.of("SHARE_SESSION_LIMIT_REACHED")::equals);

    assertThat(other.fetch(1)).containsExactly("0-0#1");
  }

  @Test
  void aClientWithSessionsInManyGroupsLeavesSlotsForAnother() throws IOException {
    start(1, Map.of("group.share.max.share.sessions", "10", "group.share.max.size", "2"));
    produce(1);
    AtomicInteger groups = new AtomicInteger();
    ShareClient other = memberOf("other", "t");
    ShareClient greedy =
        new ShareClient(cluster, "greedy", "t")
            .with(request ->
                request.setGroupId("g" + groups.incrementAndGet()).setShareSessionEpoch(0));

    greedy.until(() -> greedy.fetch(1), List.of("SHARE_SESSION_LIMIT_REACHED")::equals);

    assertThat(other.fetch(1)).containsExactly("0-0#1");
  }

  /** With room for 32 share partitions, 1,310 offsets in flight and 128 KiB of sessions. */
  private void startWithSmallHeap() throws IOException {
    start(1, Map.of());
    cluster.broker(1).limitHeap(new HeapBudget(8 << 20));
    restart();
  }

  @Test
  void batchesThatAreFinishedBehindASlowJobDoNotFillTheHeap() throws IOException {
    startWithSmallHeap();
    ShareClient a = member("a");
    for (int first = 0; first < 2_000; first += 250) {
      produce(250);
      assertThat(a.fetch(1)).containsExactly(first + "-" + (first + 249) + "#1");
      a.acknowledge(1, Math.max(1, first), first + 249, ACCEPT);
    }
  }

  @Test
  void aGroupThatFillsTheHeapGoesOnOnceItsRecordsAreFinished() throws IOException {
    startWithSmallHeap();
    cluster.create("u", List.of(1));
    cluster.produceAll(1, "u", "job");
    produce(2_000);
    ShareClient a = member("a");
    ShareClient b = new ShareClient(cluster, "b", "u").join();
    assertThat(a.fetch(1)).containsExactly("0-1999#1");

    b.until(() -> b.fetch(1), List.of("REPLICA_NOT_AVAILABLE")::equals);
    a.acknowledge(1, 0, 1_999, ACCEPT);

    assertThat(b.fetch(1)).containsExactly("0-0#1");
  }

  @Test
  void aGroupWithTooManyPartitionsAndSessionsLeavesRoomForAnother() throws IOException {
    startWithSmallHeap();
    produce(1);
    cluster.create("wide", 43, List.of(1));
    assertThat(memberOf("g", "wide").fetch(1)).contains("REPLICA_NOT_AVAILABLE");
    AtomicInteger members = new AtomicInteger();
    ShareClient other = memberOf("other", "t");
    for (String topic : List.of("wide", "t")) {
      other.until(
          () -> new ShareClient(cluster, "m" + members.incrementAndGet(), topic).fetch(1),
          List.of("SHARE_SESSION_LIMIT_REACHED")::equals);
    }

    assertThat(other.fetch(1)).containsExactly("0-0#1");
  }

  /** Fetches from one host, each time in a new group, until the broker rejects that. */
  private void fetchInNewGroupsUntil(Errors error, boolean joins) {
    AtomicInteger groups = new AtomicInteger();
    ShareClient greedy =
        new ShareClient(cluster, "greedy", "t")
            .with(request -> request.setShareSessionEpoch(0).setMaxWaitMs(PROMPT_MS));
    greedy.until(
        () -> {
          String group = "g" + groups.incrementAndGet();
          greedy.inGroup(group);
          if (joins) {
            cluster.configure(
                ConfigResource.Type.GROUP, group, "share.auto.offset.reset", "earliest");
            greedy.join();
          }
          return greedy.fetch(1);
        },
        List.of(error.name())::equals);
  }

  @Test
  void aClientWithSessionsInManyGroupsLeavesHeapForAnother() throws IOException {
    startWithSmallHeap();
    produce(1);

    fetchInNewGroupsUntil(Errors.SHARE_SESSION_LIMIT_REACHED, false);

    assertThat(memberOf("other", "t").fetch(1)).containsExactly("0-0#1");
  }

  /** One record per group exhausts the share partitions, and 450 the records in flight. */
  @ParameterizedTest
  @ValueSource(ints = {1, 450})
  void aClientWithLocksInManyGroupsLeavesHeapForAnother(int records) throws IOException {
    startWithSmallHeap();
    produce(records);
    ShareClient other = memberOf("other", "t");

    fetchInNewGroupsUntil(Errors.REPLICA_NOT_AVAILABLE, true);

    assertThat(other.fetch(1)).containsExactly("0-" + (records - 1) + "#1");
  }

  @Test
  void aGreedyClientDoesNotStopTheOtherMembersOfAGroupWhosePartitionItOpened() throws IOException {
    startWithSmallHeap();
    cluster.create("u", List.of(1));
    cluster.produceAll(1, "u", "first");
    cluster.configure(ConfigResource.Type.GROUP, "mixed", "share.auto.offset.reset", "earliest");
    ShareClient greedy = new ShareClient(cluster, "greedy", "u").inGroup("mixed").join();
    ShareClient other = new ShareClient(cluster, "other", "u").inGroup("mixed").join();
    assertThat(greedy.fetch(1)).containsExactly("0-0#1");
    greedy.acknowledge(1, 0, 0, ACCEPT);
    produce(450);
    fetchInNewGroupsUntil(Errors.REPLICA_NOT_AVAILABLE, true);
    cluster.produceAll(1, "u", "second");

    assertThat(other.fetch(1)).containsExactly("1-1#1");
  }

  @Test
  void aReadThatOvershootsTheReserveDoesNotStopAGroupThatHoldsNothing() throws IOException {
    startWithSmallHeap();
    produce(900);
    for (String group : List.of("a", "b", "c")) {
      assertThat(memberOf(group, "t").fetch(1)).containsExactly("0-899#1");
    }
  }
}
