package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Throughput under several configs. The clusters take turns, so that noise affects all alike. */
class Variants extends Workload {
  /** A cluster, and its name in row titles. */
  record Variant(String title, ClusterSpec spec) {}

  private final List<Variant> variants;
  private final List<WriteLoad> loads;

  Variants(String name, String method, List<Variant> variants, WriteLoad... loads) {
    super(name, Subject.TIDEMARK, null, method + " " + WriteLoad.describe(List.of(loads)));
    this.variants = variants;
    this.loads = List.of(loads);
  }

  static Variants shards() {
    return new Variants(
        "shards",
        "Single nodes with 1, 2 and 4 data shards take turns.",
        Stream.of("1", "2", "4")
            .map(n -> variant("shards=" + n, ClusterSpec.ONE_NODE, "tidemark.data.shards", n))
            .toList(),
        WriteLoad.UNBATCHED.onEightPartitions(),
        WriteLoad.BATCHED.onEightPartitions(),
        WriteLoad.GZIP);
  }

  static Variants replicaComparison() {
    String key = "tidemark.replica.compare.interval.ms";
    return new Variants(
        "replica-comparison",
        "Two clusters of three nodes take turns. One compares its replicas every second instead"
            + " of every minute, so that each round pays for what it writes; the other never does.",
        List.of(
            variant("comparison on", ClusterSpec.THREE_NODES, key, "1000"),
            variant("comparison off", ClusterSpec.THREE_NODES, key, "0")),
        WriteLoad.UNBATCHED,
        WriteLoad.BATCHED);
  }

  private static Variant variant(String title, ClusterSpec spec, String key, String value) {
    return new Variant(title, spec.with(Map.of(key, value)));
  }

  /** Called when a variant's cluster has started. */
  void prepare(Trial trial, Variant variant, Cluster cluster) throws Exception {}

  @Override
  final void run(Trial trial) throws Exception {
    Map<String, Cluster> clusters = new LinkedHashMap<>();
    for (Variant variant : variants) {
      Cluster cluster = trial.newCluster(variant.spec);
      cluster.start();
      prepare(trial, variant, cluster);
      clusters.put(variant.title, cluster);
    }
    for (WriteLoad load : loads) {
      for (var entry : clusters.entrySet()) {
        load.warmUp(trial, entry.getValue(), load.title() + ", " + entry.getKey());
      }
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        for (var entry : clusters.entrySet()) {
          load.measure(trial, entry.getValue(), load.title() + ", " + entry.getKey());
        }
      }
    }
  }
}
