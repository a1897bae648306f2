package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;

/** The time to a new cluster's first write, and what the idle cluster then uses. */
final class Startup extends Workload {
  private final ClusterSpec spec;

  Startup(String name, ClusterSpec spec) {
    super(
        name,
        Subject.ANY_BROKER,
        null,
        nodes(spec)
            + """
            A start runs from launching the processes on formatted, empty log directories until
            all brokers are up and a new topic has acknowledged a record. RSS is read 30 s after
            the last start, and idle CPU over the last 10 s of those.
            """);
    this.spec = spec;
  }

  @Override
  void run(Trial trial) throws Exception {
    int rounds = trial.sizing.rounds(3);
    // Round 0 loads the clients' classes, and brings the product's jars into the page cache.
    for (int round = trial.sizing.maxWarmUpSeconds(1) > 0 ? 0 : 1; round <= rounds; round++) {
      try (Cluster cluster = trial.newCluster(spec)) {
        long startNs = System.nanoTime();
        cluster.start();
        cluster.topics().create(1);
        if (round > 0) {
          trial.record("Start to first acknowledged record, s", Trial.secondsSince(startNs));
        }
        if (round == rounds) {
          trial.observe(cluster, 20);
          Usage idle = trial.observe(cluster, 10);
          trial.record("Idle RSS, MB", idle.rssBytes() / 1e6);
          trial.record("Idle CPU, % of a core", idle.percentOfCore());
        }
      }
    }
  }
}
