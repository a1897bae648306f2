package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.Map;

/** How much the creation and deletion of many partitions delays a small writer. */
final class Churn extends Workload {
  Churn() {
    super(
        "churn",
        Subject.ANY_BROKER,
        ClusterSpec.ONE_NODE,
        "One node. "
            + Latency.WRITER
            + ". Meanwhile 2,000 partitions are created and, 10 s later, deleted; the writer"
            + " continues for another 6 s.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Latency.measure(
        trial,
        () -> {
          Topic wide = cluster.topics().createEmpty(trial.sizing.count(2_000), 1, Map.of());
          trial.observe(cluster, 10);
          cluster.topics().delete(wide);
          return trial.observe(cluster, 6);
        });
  }
}
