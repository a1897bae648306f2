package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.TransactionHistory;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class RequiredServiceTest {
  @Test
  void anUnusablePartitionExcusesOnlyTheOperationsThatNeedIt() throws IOException {
    var cluster = new SimulatedCluster(1, null);
    var checks = new ClusterChecks(cluster.violations, new TransactionHistory(cluster.violations));
    cluster.formatted(List.of("broker", "broker", "controller"), Collections.nCopies(3, Map.of()));
    checks.observe(cluster);
    cluster.startAll();
    cluster.requireTopic("t", 2, 1, Map.of());
    cluster.scheduler.runForMs(1_000);
    var service =
        new RequiredService(
            cluster, checks, RunParameters.draw(cluster.randomness("run"), true, false));
    var affected = new TopicPartition("t", 0);
    var spared = new TopicPartition("t", 1);
    service.require("affected", () -> 0, () -> List.of(affected));
    service.require("spared", () -> 0, () -> List.of(spared));
    service.require("both", () -> 0, () -> List.of(affected, spared));

    assertThat(service.start(List.of(checks.leader("t", 0))).get()).containsExactly("spared");
    assertThat(service.start(List.of()).get()).containsExactly("affected", "spared", "both");
  }
}
