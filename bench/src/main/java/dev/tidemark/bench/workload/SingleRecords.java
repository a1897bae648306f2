package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.RoundRobinWriter;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.util.List;

/** What syncing costs where it cannot be shared, because each request has one record. */
final class SingleRecords extends Workload {
  private static final int PARTITIONS = 100;
  private static final int RECORDS_PER_SECOND = 1_000;
  private static final int WARM_UP_RECORDS_PER_SECOND = 4_000;
  private static final double ROUND_SECONDS = 10;

  SingleRecords() {
    super(
        "single-records",
        Subject.ANY_BROKER,
        ClusterSpec.ONE_NODE,
        """
        One node. A topic that syncs and one that does not take turns in rounds of 10 s. A Java
        producer with `linger.ms=0` spreads 1,000 records of 1 KiB a second over 100 partitions. CPU
        is without the JIT compilers.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    double seconds = trial.sizing.seconds(ROUND_SECONDS);
    try (RoundRobinWriter synced = writer(cluster, true);
        RoundRobinWriter unsynced = writer(cluster, false)) {
      WarmUp.untilSteady(
          trial,
          cluster,
          "Paced writing",
          40,
          () -> {
            for (RoundRobinWriter writer : List.of(synced, unsynced)) {
              writer.pace(WARM_UP_RECORDS_PER_SECOND, seconds / 5);
            }
            return 1.0; // the rate is fixed
          });
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        measure(trial, synced, Rows.syncing(true), seconds);
        measure(trial, unsynced, Rows.syncing(false), seconds);
      }
    }
  }

  private static RoundRobinWriter writer(Cluster cluster, boolean syncs) throws Exception {
    return new RoundRobinWriter(
        cluster.clients().with("linger.ms", 0)::producer,
        cluster.topics().create(PARTITIONS, 1, Syncing.configs(syncs)));
  }

  private static void measure(Trial trial, RoundRobinWriter writer, String name, double seconds)
      throws Exception {
    Usage before = trial.cluster().usage();
    double[] latenciesMs = writer.pace(RECORDS_PER_SECOND, seconds);
    Usage used = trial.cluster().usage().since(before);
    trial.record(Rows.cpu(name), used.microsWithoutJit(latenciesMs.length));
    Samples samples = new Samples(latenciesMs);
    trial.record(Rows.latency(name, 50), samples.percentile(50));
    trial.record(Rows.latency(name, 99), samples.percentile(99));
  }
}
