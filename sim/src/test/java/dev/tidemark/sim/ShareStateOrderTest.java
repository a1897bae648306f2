package dev.tidemark.sim;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.share.SharePartitionKey;
import org.apache.kafka.server.share.fetch.RecordState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Late and overlapping changes of a group's state. Broker 1 coordinates the group, 2 has its state,
 * and 3 leads {@code t}.
 */
class ShareStateOrderTest {
  private static final String STATE = Topic.SHARE_GROUP_STATE_TOPIC_NAME;
  private static final String GROUPS = Topic.GROUP_METADATA_TOPIC_NAME;

  private ClusterDriver cluster;
  private VirtualNetwork network;
  private ShareClient admin;

  private void start(String offsetReset, Map<String, String> brokerConfigs) throws IOException {
    start(offsetReset, brokerConfigs, List.of(List.of(2, 4, 3)));
  }

  private void start(
      String offsetReset, Map<String, String> brokerConfigs, List<List<Integer>> stateReplicas)
      throws IOException {
    cluster = new ClusterDriver(1, 4, brokerConfigs);
    network = cluster.cluster().network;
    cluster.create("t", List.of(3, 4));
    cluster.create(GROUPS, List.of(1, 3, 4));
    cluster.callController(AdminRequests.createTopic(STATE, stateReplicas, Map.of()));
    cluster.configure(ConfigResource.Type.GROUP, "g", "share.auto.offset.reset", offsetReset);
    cluster.runForMs(300);
    admin = client("admin");
    produce(0, 5);
  }

  private void startWithFinishedRecords() throws IOException {
    start("earliest", Map.of());
    acceptAll("a").leave();
  }

  private ShareClient client(String id) {
    return new ShareClient(cluster, id, "t").bootstrappedAt(3);
  }

  private String host(int id) {
    return cluster.broker(id).host();
  }

  private void produce(int partition, int count) {
    var request =
        ClusterDriver.produceRequest(
            "t", -1, 5_000, Collections.nCopies(count, "v").toArray(String[]::new));
    request
        .topicData()
        .iterator()
        .next()
        .setTopicId(cluster.topicId("t"))
        .partitionData()
        .get(0)
        .setIndex(partition);
    var response = admin.call(3, request, ProduceResponseData.class);
    assertThat(response.responses().iterator().next().partitionResponses().get(0).errorCode())
        .isZero();
  }

  /** The distinct results of ten fetches. */
  private Set<String> poll(ShareClient member) {
    Set<String> all = new LinkedHashSet<>();
    for (int i = 0; i < 10; i++) {
      all.addAll(member.fetch(3));
      cluster.runForMs(50);
    }
    return all;
  }

  private Set<String> pollAsNewMember() {
    return poll(client("new").join());
  }

  private ShareClient acceptAll(String id) {
    ShareClient member = client(id).join();
    assertThat(poll(member)).containsExactly("0-4#1");
    assertThat(member.acknowledge(3, 0, 4, ACCEPT)).isEqualTo(Errors.NONE);
    return member;
  }

  private void stay(ShareClient member, int seconds) {
    for (int i = 0; i < seconds; i += 5) {
      member.heartbeat(0);
      cluster.runForMs(5_000);
    }
  }

  private static DeleteGroupsRequestData groupDeletion() {
    return new DeleteGroupsRequestData().setGroupsNames(List.of("g"));
  }

  private static DeleteShareGroupOffsetsRequestData offsetDeletion() {
    return new DeleteShareGroupOffsetsRequestData()
        .setGroupId("g")
        .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName("t")));
  }

  private void deleteGroup(Errors expected) {
    admin.until(
        () -> admin.callGroup(3, groupDeletion(), DeleteGroupsResponseData.class),
        response -> response.results().find("g").errorCode() == expected.code());
  }

  private void reset(long offset) {
    admin.until(() -> admin.reset(offset), Errors.NONE::equals);
  }

  private void moveGroupCoordinator() {
    cluster.runForMs(500);
    cluster.reassign(GROUPS, List.of(4, 3, 1));
    cluster.runForMs(200);
    cluster.elect(GROUPS);
    cluster.await(() -> cluster.leads(4, GROUPS));
  }

  private void awaitNextGroupCoordinator() {
    cluster.await(() -> cluster.leads(3, GROUPS));
    cluster.runForMs(1_000);
  }

  /** Returns whether broker 1 has sent the request yet. */
  private BooleanSupplier onFirst(ApiKeys api, Runnable fault) {
    AtomicBoolean seen = new AtomicBoolean();
    network.tap(frame -> {
      if (frame.from().equals(host(1)) && frame.isRequest(api) && !seen.getAndSet(true)) {
        fault.run();
      }
    });
    return seen::get;
  }

  /** Delays only the open connection, so the retry overtakes the request. */
  private BooleanSupplier delayFirst(ApiKeys api) {
    return onFirst(api, () -> network.delayBetween(host(1), host(2), 20_000));
  }

  private void acceptAllAgainAndExpectThemToStay() {
    ShareClient member = acceptAll("b");
    cluster.heal();
    stay(member, 25);
    member.leave();
    produce(0, 1);
    assertThat(pollAsNewMember()).containsExactly("5-5#1");
  }

  @Test
  void aLateDeletionKeepsTheNextGroupsState() throws IOException {
    startWithFinishedRecords();
    BooleanSupplier delayed = delayFirst(ApiKeys.DELETE_SHARE_GROUP_STATE);

    deleteGroup(Errors.NONE);

    assertThat(delayed.getAsBoolean()).isTrue();
    acceptAllAgainAndExpectThemToStay();
  }

  @Test
  void anOldCoordinatorDoesNotFinishItsDeletion() throws IOException {
    startWithFinishedRecords();
    network.refuse(host(1), host(2));
    client("first").send(1, groupDeletion());
    moveGroupCoordinator();

    deleteGroup(Errors.NONE);

    acceptAllAgainAndExpectThemToStay();
  }

  @Test
  void anOldCoordinatorDoesNotFinishItsReset() throws IOException {
    startWithFinishedRecords();
    network.refuse(host(1), host(2));
    client("first").send(1, admin.resetRequest(0));
    moveGroupCoordinator();

    reset(0);

    acceptAllAgainAndExpectThemToStay();
  }

  @Test
  void anOldCoordinatorsLateResetLosesToItsSuccessors() throws IOException {
    startWithFinishedRecords();
    reset(1);
    BooleanSupplier delayed = delayFirst(ApiKeys.INITIALIZE_SHARE_GROUP_STATE);
    client("first").send(1, admin.resetRequest(2));
    cluster.await(delayed);
    moveGroupCoordinator();

    reset(0);

    acceptAllAgainAndExpectThemToStay();
  }

  @ParameterizedTest
  @CsvSource({"500,true", "500,false", "1300,false", "2100,false", "2900,false"})
  void aMemberThatJoinsDuringADeletionGetsNewState(int afterMs, boolean wholeGroup)
      throws IOException {
    startWithFinishedRecords();
    cluster.broker(2).kill();
    admin.send(1, wholeGroup ? groupDeletion() : offsetDeletion());
    cluster.runForMs(afterMs);

    ShareClient member = client("b").join();

    stay(member, 20);
    assertThat(poll(member)).containsExactly("0-4#1");
  }

  @Test
  void aDeletionDuringAResetSucceedsOnlyIfItDeletes() throws IOException {
    startWithFinishedRecords();
    network.refuse(host(1), host(2));
    network.resetBetween(host(1), host(2));
    client("first").send(1, admin.resetRequest(3));
    cluster.runForMs(100);
    var overlapping = admin.send(1, offsetDeletion());
    cluster.runForMs(100);

    cluster.heal();

    var response = (DeleteShareGroupOffsetsResponseData) cluster.awaitResult(overlapping);
    assertThat(response.responses().get(0).errorCode())
        .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE.code());
    var retry = admin.call(1, offsetDeletion(), DeleteShareGroupOffsetsResponseData.class);
    assertThat(retry.responses().get(0).errorCode()).isZero();
    assertThat(pollAsNewMember()).containsExactly("0-4#1");
  }

  @Test
  void aDeletionThatWaitsForAnotherGroupDoesNotRemoveThisOneLater() throws IOException {
    start("earliest", Map.of(), List.of(List.of(2, 3), List.of(4, 3)));
    String other =
        IntStream.range(0, 100)
            .mapToObj(i -> "other" + i)
            .filter(id -> stateBrokerOf(id) != stateBrokerOf("g"))
            .findFirst()
            .orElseThrow();
    reset(1);
    admin.call(
        1, admin.resetRequest(0).setGroupId(other), AlterShareGroupOffsetsResponseData.class);
    cluster.cut(1, stateBrokerOf(other));
    client("first").send(1, groupDeletion().setGroupsNames(List.of("g", other)));
    cluster.runForMs(200);
    admin.call(1, groupDeletion(), DeleteGroupsResponseData.class);
    reset(3);

    cluster.heal();

    cluster.runForMs(20_000);
    assertThat(pollAsNewMember()).containsExactly("3-4#1");
  }

  private int stateBrokerOf(String group) {
    String key = SharePartitionKey.asCoordinatorKey(group, cluster.topicId("t"), 0);
    return Utils.abs(key.hashCode()) % 2 == 0 ? 2 : 4;
  }

  @ParameterizedTest
  @CsvSource({"OffsetsLoader,EXECUTE", "ShardTimer,TIMER", "ShardTime,CLOCK"})
  void aCoordinatorThatThrowsWhileItStartsTriesAgain(String className, PortCall call)
      throws IOException {
    start("earliest", Map.of());
    ExceptionTrap trap = ExceptionTrap.within(className, call);
    cluster.broker(2).machine().setTrap(trap, (shard, failure) -> {});

    reset(3);

    assertThat(trap.thrown()).isNotNull();
    assertThat(pollAsNewMember()).containsExactly("3-4#1");
  }

  @Test
  void aRepeatedSubscriptionKeepsTheProgress() throws IOException {
    start("earliest", Map.of("group.share.initialize.retry.interval.ms", "5000"));
    network.refuse(host(1), host(2));
    ShareClient member = client("a");
    stay(member, 10);
    member.heartbeat(0);
    cluster.heal();

    for (int i = 0; i < 2_000 && member.fetch(3).stream().noneMatch("0-4#1"::equals); i++) {
      cluster.runForMs(5);
    }
    assertThat(member.acknowledge(3, 0, 4, ACCEPT)).isEqualTo(Errors.NONE);

    stay(member, 10);
    member.leave();
    assertThat(pollAsNewMember()).isEmpty();
  }

  @Test
  void aFrozenCoordinatorDoesNotInitializeAnAddedPartitionAgain() throws IOException {
    start("earliest", Map.of());
    ShareClient member = acceptAll("a");
    var addition = new CreatePartitionsRequestData().setTimeoutMs(5_000);
    addition
        .topics()
        .add(
            new CreatePartitionsTopic()
                .setName("t")
                .setCount(2)
                .setAssignments(
                    List.of(new CreatePartitionsAssignment().setBrokerIds(List.of(3, 4)))));
    cluster.callController(addition);
    cluster.runForMs(500);
    produce(1, 3);
    BooleanSupplier frozen =
        onFirst(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, cluster.broker(1).machine()::freeze);
    client("first").send(1, member.heartbeatRequest(0));
    cluster.await(frozen);
    awaitNextGroupCoordinator();
    member.until(
        () -> member.heartbeat(0).assignment(),
        all ->
            all != null
                && all.topicPartitions().stream()
                    .anyMatch(topic -> topic.partitions().size() == 2));
    assertThat(poll(member)).containsExactly("0-2#1");
    assertThat(member.acknowledgingIn(1).acknowledge(3, 0, 2, ACCEPT)).isEqualTo(Errors.NONE);

    cluster.broker(1).machine().wake();

    stay(member, 20);
    member.leave();
    assertThat(pollAsNewMember()).isEmpty();
  }

  @Test
  void aNewGroupDoesNotAdoptADeletedGroupsLateReset() throws IOException {
    startWithFinishedRecords();
    delayFirst(ApiKeys.INITIALIZE_SHARE_GROUP_STATE);
    reset(3);

    deleteGroup(Errors.NONE);

    cluster.runForMs(25_000);
    assertThat(pollAsNewMember()).containsExactly("0-4#1");
  }

  @Test
  void aNewGroupsResetSucceedsOnlyOnceItSurvivesAFailover() throws IOException {
    start("latest", Map.of());
    deleteGroup(Errors.GROUP_ID_NOT_FOUND); // waits for the coordinator's load
    BooleanSupplier cut =
        onFirst(
            ApiKeys.INITIALIZE_SHARE_GROUP_STATE,
            () -> List.of(3, 4).forEach(id -> network.cutOneWay(host(1), host(id))));

    Errors unreplicated = admin.reset(3);

    assertThat(cut.getAsBoolean()).isTrue();
    assertThat(unreplicated.exception()).isInstanceOf(RetriableException.class);
    cluster.heal();
    reset(3);
    assertThat(pollAsNewMember()).containsExactly("3-4#1");
  }

  @Test
  void aFailoverDuringTheFirstSubscriptionKeepsTheOffsetReset() throws IOException {
    start("latest", Map.of());
    deleteGroup(Errors.GROUP_ID_NOT_FOUND);
    BooleanSupplier frozen =
        onFirst(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, cluster.broker(1).machine()::freeze);
    ShareClient member = client("a");
    member.send(1, member.heartbeatRequest(0));
    cluster.await(frozen);

    cluster.broker(1).kill();

    awaitNextGroupCoordinator();
    assertThat(poll(member.join())).isEmpty();
  }

  @Test
  void aResetReachesAMemberThatReturnsInItsOldSession() throws IOException {
    start("earliest", Map.of());
    ShareClient member = acceptAll("a");
    cluster.runForMs(50_000);

    reset(0);

    assertThat(poll(member.join())).contains("0-4#1");
  }

  @Test
  void aResetWithoutAnOffsetAppliesTheOffsetResetAgain() throws IOException {
    startWithFinishedRecords();

    reset(-1);

    assertThat(pollAsNewMember()).containsExactly("0-4#1");
  }

  @Test
  void theStateTopicMayReturnWithAnotherPartitionCount() throws IOException {
    start("earliest", Map.of("share.coordinator.state.topic.num.partitions", "50"));
    acceptAll("a").leave();
    for (int id = 1; id <= 4; id++) { // starts each share coordinator
      admin.call(
          id,
          new ReadShareGroupStateSummaryRequestData().setGroupId("g"),
          ReadShareGroupStateSummaryResponseData.class);
    }

    cluster.delete(STATE);

    cluster.runForMs(2_000);
    reset(2);
    assertThat(pollAsNewMember()).containsExactly("2-4#1");
  }

  @ParameterizedTest
  @CsvSource({"7,3", "4,3", "-2,3", "3,9223372036854775807"})
  void aWriteOfAnInvalidOffsetRangeIsRejectedAndChangesNothing(long firstOffset, long lastOffset)
      throws IOException {
    start("earliest", Map.of());
    reset(1);
    var batch =
        new WriteShareGroupStateRequestData.StateBatch()
            .setFirstOffset(firstOffset)
            .setLastOffset(lastOffset)
            .setDeliveryState(RecordState.ACKNOWLEDGED.id());
    var partition =
        new WriteShareGroupStateRequestData.PartitionData()
            .setStateEpoch(100)
            .setStartOffset(1)
            .setStateBatches(List.of(batch));
    var topic =
        new WriteShareGroupStateRequestData.WriteStateData()
            .setTopicId(cluster.topicId("t"))
            .setPartitions(List.of(partition));

    var response =
        admin.call(
            2,
            new WriteShareGroupStateRequestData().setGroupId("g").setTopics(List.of(topic)),
            WriteShareGroupStateResponseData.class);

    assertThat(Errors.forCode(response.results().get(0).partitions().get(0).errorCode()))
        .isEqualTo(Errors.INVALID_REQUEST);
    assertThat(pollAsNewMember()).containsExactly("1-4#1");
  }
}
