package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.node.NodeInsight;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.junit.jupiter.api.Test;

/**
 * Three brokers and three controllers with the default timeouts lose the active controller. No
 * write is retried, so every error counts.
 */
class ControllerFailoverTest {
  private static final int SEEDS = Integer.getInteger("tidemark.failover.seeds", 20);
  private static final int WRITE_INTERVAL_MS = 50;
  private static final int OBSERVED_MS = 7_000;

  @Test
  void freezingTheActiveControllerFencesNoBrokerAndFailsNoWrite() throws IOException {
    assertThat(problems(node -> node.machine().freeze())).isEmpty();
  }

  @Test
  void killingTheActiveControllerFencesNoBrokerAndFailsNoWrite() throws IOException {
    assertThat(problems(ClusterNode::kill)).isEmpty();
  }

  @Test
  void poweringOffTheActiveControllerFencesNoBrokerAndFailsNoWrite() throws IOException {
    assertThat(problems(ClusterNode::powerLoss)).isEmpty();
  }

  /** The dead node's partitions get new leaders before the other brokers have their leases back. */
  @Test
  void killingACombinedNodeFailsNoWriteToTheOtherBrokers() throws IOException {
    assertThat(problems(false, ClusterNode::kill)).isEmpty();
  }

  private static List<String> problems(Consumer<ClusterNode> fault) throws IOException {
    return problems(true, fault);
  }

  private static List<String> problems(boolean votersApart, Consumer<ClusterNode> fault)
      throws IOException {
    List<String> all = new ArrayList<>();
    for (int seed = 1; seed <= SEEDS; seed++) {
      Set<String> troubles = run(seed, votersApart, fault);
      if (!troubles.isEmpty()) {
        all.add("seed " + seed + ": " + troubles);
      }
    }
    return all;
  }

  private static Set<String> run(int seed, boolean votersApart, Consumer<ClusterNode> fault)
      throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(seed, null)
            .formatted(new Layout(3, votersApart, 3, 1).roles(), ClusterNode.SHIPPED_TIMEOUTS)
            .startAll();
    assertThat(cluster.create(1, "t", 3, 3)).isEqualTo(Errors.NONE);
    // The fault hits each phase of the heartbeats and of the metadata fetches.
    cluster.scheduler.runForMs(1_000 + cluster.randomness("phase").nextInt(1_000));
    TopicImage topic = requireNonNull(cluster.node(1).insight()).applied().topics().getTopic("t");
    int active = cluster.controller(1);

    fault.accept(cluster.node(active));

    Set<String> troubles = new TreeSet<>();
    List<SimulatedCluster.Sent> writes = new ArrayList<>();
    for (int i = 0; i < OBSERVED_MS / WRITE_INTERVAL_MS; i++) {
      int partition = i % 3;
      ProduceRequestData request =
          ClusterDriver.produceRequest("t", i % 2 == 0 ? -1 : 1, 5_000, "v");
      request.topicData().iterator().next().partitionData().get(0).setIndex(partition);
      int leader = topic.partitions().get(partition).leader;
      if (leader != active) {
        writes.add(cluster.send(leader, ClusterNode.PORT, ApiKeys.PRODUCE, 9, request));
      }
      cluster.scheduler.runForMs(WRITE_INTERVAL_MS);
      recordFenced(cluster, active, troubles);
    }
    cluster.await("all responses", () -> writes.stream().noneMatch(one -> one.isPending()));
    writes.stream()
        .map(ControllerFailoverTest::error)
        .filter(error -> error != Errors.NONE)
        .forEach(error -> troubles.add("a write failed with " + error));
    assertThat(cluster.controller(active == 1 ? 2 : 1)).isNotEqualTo(active);
    return troubles;
  }

  private static void recordFenced(SimulatedCluster cluster, int lost, Set<String> troubles) {
    for (ClusterNode node : cluster.all()) {
      NodeInsight insight = node.insight();
      if (insight != null) {
        insight.committed().cluster().brokers().values().stream()
            .filter(broker -> broker.fenced() && broker.id() != lost)
            .forEach(broker -> troubles.add("broker " + broker.id() + " was fenced"));
      }
    }
  }

  private static Errors error(SimulatedCluster.Sent write) {
    return write.response() instanceof ProduceResponseData response
        ? Errors.forCode(
            response.responses().iterator().next().partitionResponses().get(0).errorCode())
        : Errors.NETWORK_EXCEPTION;
  }
}
