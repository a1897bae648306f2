package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Usage;

/** The cost of the {@link ProductionLoad} at a fixed rate, and the highest rate that stays fast. */
final class Production extends Workload {
  private static final int MAX_P99_MS = 50;
  private static final double RATE_STEP = 1.25;
  private static final int MAX_STEPS_UP = 25;
  private static final int MAX_STEPS_DOWN = 8;

  Production() {
    super(
        "production",
        Subject.ANY_BROKER,
        null,
        ProductionLoad.DESCRIPTION
            + """
            Rounds of 20 s offer 1,000 records/s. Then the rate changes by a quarter every 10 s, to
            find the highest whose p99 is under 50 ms in one of two tries. Latency runs from when a
            record was due to its acknowledgment, and the CPU time excludes the JIT compilers.
            """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ProductionLoad.CLUSTER);
    try (ProductionLoad load = new ProductionLoad(trial, cluster)) {
      load.warmUp();
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        long earlier = load.records();
        Usage before = cluster.usage();
        Samples latencies = load.offer(load.equalRate(), trial.sizing.seconds(20));
        Usage used = cluster.usage().since(before);
        trial.record("Equal load, CPU µs/record", used.microsWithoutJit(load.records() - earlier));
        trial.record("Equal load, p50 ms", latencies.median());
        trial.record("Equal load, p99 ms", latencies.percentile(99));
      }
      trial.record("Highest rate with p99 under 50 ms, records/s", highestRate(trial, load));
      load.verify();
    }
  }

  /** Returns 0 if no rate that it tried was fast enough. */
  private static double highestRate(Trial trial, ProductionLoad load) throws Exception {
    double rate = load.equalRate();
    if (!isFast(trial, load, rate)) {
      for (int step = 0; step < trial.sizing.count(MAX_STEPS_DOWN); step++) {
        rate /= RATE_STEP;
        if (isFast(trial, load, rate)) {
          return rate;
        }
      }
      return 0;
    }
    for (int step = 0; step < trial.sizing.count(MAX_STEPS_UP); step++) {
      if (!isFast(trial, load, rate * RATE_STEP)) {
        return rate;
      }
      rate *= RATE_STEP;
    }
    trial.note("The search ended at its last step, so the highest rate is a lower bound.");
    return rate;
  }

  /** A second try keeps one pause of the machine from ending the search. */
  private static boolean isFast(Trial trial, ProductionLoad load, double rate) throws Exception {
    for (int attempt = 0; attempt < 2; attempt++) {
      if (load.offer((int) Math.ceil(rate), trial.sizing.seconds(10)).percentile(99) < MAX_P99_MS) {
        return true;
      }
    }
    return false;
  }
}
