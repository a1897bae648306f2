package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.load.Bystander;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.Test;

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

    assertThat(health.of(Bystander.TOPIC)).isNull();
    assertThat(health.of(Topic.GROUP_METADATA_TOPIC_NAME)).isNotNull();
  }
}
