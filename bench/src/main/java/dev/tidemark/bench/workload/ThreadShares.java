package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ThreadUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** How evenly eight data shards share the {@link ProductionLoad}, which needs no eight cores. */
final class ThreadShares extends Workload {
  private static final double MIN_LISTED_SHARE = 0.01;

  ThreadShares() {
    super(
        "production-threads",
        Subject.TIDEMARK,
        null,
        ProductionLoad.DESCRIPTION
            + """
            Each node has eight data shards, and rounds of 20 s offer 1,000 records/s. A row is a
            thread's share of its node's CPU time without the JIT compilers, on the node where that
            is largest. A thread uses one core at most, so the busiest bounds the cores that a node
            can use for this load. That is a bound, and not a measurement of scaling.
            """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster =
        trial.newCluster(ProductionLoad.CLUSTER.with(Map.of("tidemark.data.shards", "8")));
    try (ProductionLoad load = new ProductionLoad(trial, cluster)) {
      load.warmUp();
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        List<ThreadUsage> before = new ArrayList<>();
        for (int id = 1; id <= cluster.size(); id++) {
          before.add(cluster.threadUsage(id));
        }
        Samples _ = load.offer(load.equalRate(), trial.sizing.seconds(20));
        Map<String, Double> largest = new TreeMap<>();
        for (int id = 1; id <= cluster.size(); id++) {
          ThreadUsage used = cluster.threadUsage(id).since(before.get(id - 1));
          used.shares().forEach((name, share) -> largest.merge(name, share, Math::max));
        }
        record(trial, largest);
      }
      load.verify();
    }
  }

  private static void record(Trial trial, Map<String, Double> shares) {
    double busiest = shares.values().stream().max(Double::compare).orElse(Double.NaN);
    trial.record("The busiest thread, % of the CPU", 100 * busiest);
    trial.record("The bound that it sets, cores", 1 / busiest);
    shares.forEach((name, share) -> {
      if (share >= MIN_LISTED_SHARE) {
        trial.record(name + ", % of the CPU", 100 * share);
      }
    });
  }
}
