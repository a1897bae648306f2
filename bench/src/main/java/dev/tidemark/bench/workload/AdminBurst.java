package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Call;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Whether a burst of work at the controller interrupts writes. */
final class AdminBurst extends Workload {
  AdminBurst() {
    super(
        "admin-burst",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes. 1,000 connections to the active controller's broker each send one
        IncrementalAlterConfigs at the same time, with different values for an idle topic.
        """
            + Bystanders.METHOD);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Topic altered = cluster.topics().create(1, cluster.activeController(), Map.of());
    List<Call> calls =
        IntStream.range(0, trial.sizing.count(1_000))
            .mapToObj(index -> Call.alterRetention(altered, index))
            .toList();
    try (Bystanders clients = new Bystanders(trial, cluster, 1, cluster.size())) {
      trial.observe(cluster, 5);
      clients.watch(
          "Admin burst",
          () -> {
            Call.Burst burst = Call.burst(altered.leaders().get(0), calls);
            trial.record("Admin burst, until the last response, s", burst.seconds());
            trial.record("Admin burst, failed admin requests", burst.errors().size());
            if (!burst.errors().isEmpty()) {
              trial.note("Admin requests failed with " + new TreeSet<>(burst.errors()) + ".");
            }
            return trial.observe(cluster, 4); // a fencing may come after the burst
          });
      cluster.topics().awaitIsr(clients.topic().partitions(), 1, cluster.size());
      trial.deleteLater(clients.topic());
    }
    trial.deleteLater(altered);
  }
}
