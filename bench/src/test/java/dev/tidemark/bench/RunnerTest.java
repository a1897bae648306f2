package dev.tidemark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.bench.workload.Catalog;
import dev.tidemark.bench.workload.Workload;
import java.util.List;
import org.junit.jupiter.api.Test;

class RunnerTest {
  @Test
  void theDefaultSetNamesExistingWorkloads() {
    assertThat(Catalog.ALL.stream().map(Workload::name))
        .doesNotHaveDuplicates()
        .containsAll(Catalog.DEFAULT);
  }

  @Test
  void availabilityRunsItsWorkloadsOnThreeClusters() {
    RunOptions options = new RunOptions();
    options.names.add("availability");
    options.validate();

    assertThat(Runner.groups(options.workloads()))
        .map(group -> group.stream().map(Workload::name).toList())
        .containsExactly(
            List.of("admin-burst", "freeze", "failover"),
            List.of("no-quorum", "controller-kill"),
            List.of("slow-metadata"));
  }

  @Test
  void neighborsWithEqualSpecsShareACluster() {
    assertThat(Runner.groups(new RunOptions().workloads()))
        .map(group -> group.stream().map(Workload::name).toList())
        .contains(
            List.of("startup"),
            List.of("throughput", "relay", "latency", "consume", "synced", "freeze", "failover"),
            List.of("recovery"),
            List.of("outage"),
            List.of("testkit"));
  }
}
