package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.List;

/** The rate and the CPU cost of unthrottled writes. */
final class Throughput extends Workload {
  private final List<WriteLoad> loads;

  Throughput(String name, ClusterSpec spec, WriteLoad... loads) {
    super(name, Subject.ANY_BROKER, spec, nodes(spec) + WriteLoad.describe(List.of(loads)));
    this.loads = List.of(loads);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    for (WriteLoad load : loads) {
      load.warmUp(trial, cluster, load.title());
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        load.measure(trial, cluster, load.title());
      }
    }
  }
}
