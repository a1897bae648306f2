package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Usage;
import java.util.concurrent.Callable;

/** The rate and the CPU cost of reading from the page cache. */
final class Consume extends Workload {
  Consume(String name, ClusterSpec spec) {
    super(
        name,
        Subject.ANY_BROKER,
        spec,
        nodes(spec)
            + "One Java consumer reads 500 MB in records of 1,000 B from 6 partitions in the page"
            + " cache. The consumer limits the rate, so the brokers' CPU says more.");
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Topic topic = cluster.topics().create(6);
    long records = WriteLoad.fill(topic, trial.sizing.count(500));
    Callable<Double> megabytesPerSecond =
        () -> {
          long startNs = System.nanoTime();
          cluster.clients().read(topic, records, value -> {});
          return records / 1000.0 / Trial.secondsSince(startNs);
        };
    WarmUp.untilSteady(trial, cluster, "Consuming", 4, megabytesPerSecond);
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      Usage before = cluster.usage();
      trial.record("Consuming, MB/s", megabytesPerSecond.call());
      double cpuSeconds = cluster.usage().since(before).cpuSeconds();
      trial.record(Rows.cpu(Rows.CONSUMING), cpuSeconds * 1e6 / records);
    }
    cluster.topics().purge(topic);
  }
}
