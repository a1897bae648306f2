package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.load.Bystander;
import dev.tidemark.sim.load.Bystander.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.share.SharePartitionKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bystander check judges while a fault is elsewhere, and only then. */
class BystanderTest {
  private static final int OTHER_BROKER = 4;
  private static final int CONTROLLER = 5;

  private final Coverage judged = new Coverage();
  private ClusterDriver cluster;

  private void start(String lease, Predicate<ClusterNode> needsLease) throws IOException {
    cluster = new ClusterDriver(1, 4, Map.of("tidemark.leader.lease", lease));
    cluster.create(Bystander.TOPIC, List.of(1, 2, 3));
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1, 2, 3));
    var health =
        new ReplicaHealth(
            cluster.cluster(), cluster.broker(CONTROLLER).insight()::committed, needsLease);
    Bystander.start(cluster.cluster(), health, judged::addBystanderRequest);
    cluster.await(() -> judged.bystanderRequests() > 20);
  }

  private List<String> violationsAfterMs(long ms) {
    cluster.runForMs(ms);
    return cluster.cluster().violations.all();
  }

  @Test
  void requestsAreJudgedWhileTheControllerAndAnotherBrokerAreDown() throws IOException {
    start("on", ClusterNode::hasStrictLease);
    cluster.broker(CONTROLLER).kill();
    cluster.broker(OTHER_BROKER).kill();

    assertThat(violationsAfterMs(20_000)).isEmpty();
    assertThat(judged.bystanderRequestsWithoutLease()).isGreaterThan(100);
  }

  @Test
  void aLeaderThatStopsWithItsLeaseIsReported() throws IOException {
    start("strict", node -> false);
    cluster.broker(CONTROLLER).machine().freeze();

    assertThat(violationsAfterMs(20_000))
        .hasSize(2)
        .allMatch(one -> one.startsWith("bystander-served") && one.contains("without its lease"));
  }

  @Test
  void aBrokerThatIsKnownToBeStrictMayStopWithItsLease() throws IOException {
    start("strict", ClusterNode::hasStrictLease);
    cluster.broker(CONTROLLER).machine().freeze();

    assertThat(violationsAfterMs(20_000)).isEmpty();
  }

  @Test
  void aDelayThatNoFaultExplainsIsReported() throws IOException {
    start("on", ClusterNode::hasStrictLease);
    cluster.cluster().network.distance("n2", "n1", 1_200);

    assertThat(violationsAfterMs(4_000))
        .anyMatch(one -> one.contains("no Produce"))
        .anyMatch(one -> one.contains("no OffsetCommit"));
  }

  @Test
  void aCutFollowerExcusesThePartitionOnlyUntilItLeavesTheIsr() throws IOException {
    start("on", ClusterNode::hasStrictLease);
    cluster.cut(1, 2);
    cluster.await(() -> cluster.isr(Bystander.TOPIC).size() == 2);
    long before = judged.bystanderRequests();

    assertThat(violationsAfterMs(5_000)).isEmpty();
    assertThat(judged.bystanderRequests()).isGreaterThan(before + 20);
  }

  @Test
  void unreadableFilesExcuseOnlyTheirOwnPartition() throws IOException {
    start("on", ClusterNode::hasStrictLease);
    var health =
        new ReplicaHealth(
            cluster.cluster(), cluster.broker(CONTROLLER).insight()::committed, node -> false);

    cluster.broker(1).machine().denyAccess(path -> path.contains("/" + Bystander.TOPIC + "-0"));

    assertThat(health.of(List.of(new TopicPartition(Bystander.TOPIC, 0)))).isEmpty();
    assertThat(health.of(List.of(new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, 0))))
        .isNotEmpty();
  }

  /**
   * Broker 1 leads the data, with follower 3. Broker 2 leads both partitions of each state topic:
   * the bystander's with follower 3, and the other with follower 4.
   */
  private void startWithCoordinators(boolean version2) throws IOException {
    cluster = new ClusterDriver(1, 4, Map.of("replica.lag.time.max.ms", "30000"));
    cluster.create(Bystander.TOPIC, List.of(1, 3));
    cluster.create(Topic.GROUP_METADATA_TOPIC_NAME, List.of(1, 3));
    createState(Topic.TRANSACTION_STATE_TOPIC_NAME, "onlooker");
    createState(
        Topic.SHARE_GROUP_STATE_TOPIC_NAME,
        SharePartitionKey.asCoordinatorKey("beachcombers", cluster.topicId(Bystander.TOPIC), 0));
    var health =
        new ReplicaHealth(
            cluster.cluster(), cluster.broker(CONTROLLER).insight()::committed, node -> false);
    Bystander.start(cluster.cluster(), health, judged::addBystanderRequest);
    Bystander.startShareGroup(cluster.cluster(), health, judged::addBystanderRequest);
    Bystander.startTransactions(cluster.cluster(), health, judged::addBystanderRequest, version2);
    cluster.await(
        () -> Stream.of(Kind.values()).allMatch(kind -> judged.bystanderRequests(kind) > 0));
  }

  private void createState(String topic, String key) {
    List<List<Integer>> replicas = new ArrayList<>(List.of(List.of(2, OTHER_BROKER)));
    replicas.add(Utils.abs(key.hashCode()) % 2, List.of(2, 3));
    cluster.callController(AdminRequests.createTopic(topic, replicas, Map.of()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shareGroupsAndTransactionsAreJudgedWhileAnotherStatePartitionIsStalled(boolean version2)
      throws IOException {
    startWithCoordinators(version2);
    cluster.cut(2, OTHER_BROKER);

    assertThat(violationsAfterMs(20_000)).isEmpty();
    assertThat(judged.bystanderRequests(Kind.SHARE_GROUP)).isGreaterThan(90);
    assertThat(judged.bystanderRequests(Kind.TRANSACTION)).isGreaterThan(90);
    assertThat(judged.bystanderRequestsBesideFault()).isGreaterThan(180);
  }

  /** Broker 1 is the data partition's leader, and broker 3 the state partitions' follower. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void anUnexplainedDelayAtTheCoordinatorIsReportedWhileAnotherStatePartitionIsStalled(int peer)
      throws IOException {
    startWithCoordinators(true);
    cluster.cut(2, OTHER_BROKER);
    cluster.cluster().network.distance("n2", "n" + peer, 1_200);

    assertThat(violationsAfterMs(4_000))
        .hasSize(2)
        .anyMatch(
            one -> one.contains("bystander-share-group") && one.contains("no ShareAcknowledge"))
        .anyMatch(one -> one.contains("bystander-transaction"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aCutAtTheirOwnCoordinatorExcusesThemUntilItHeals(int peer) throws IOException {
    startWithCoordinators(false);
    cluster.cut(2, peer);
    cluster.runForMs(5_000);
    long acknowledgements = judged.bystanderRequests(Kind.SHARE_GROUP);
    long transactions = judged.bystanderRequests(Kind.TRANSACTION);
    cluster.heal();

    assertThat(violationsAfterMs(15_000)).isEmpty();
    assertThat(judged.bystanderRequests(Kind.SHARE_GROUP)).isGreaterThan(acknowledgements + 20);
    assertThat(judged.bystanderRequests(Kind.TRANSACTION)).isGreaterThan(transactions + 20);
  }
}
