package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Tidemark;

/** How fast the simulator gets through seeds. */
final class Simulator extends Workload {
  Simulator() {
    super(
        "simulator",
        Subject.TIDEMARK,
        null,
        "`tidemark sim --seeds 1..10`, with the start of its JVM. A seed has 60 virtual seconds"
            + " of faults.");
  }

  @Override
  void run(Trial trial) throws Exception {
    int seeds = trial.sizing.count(10);
    long startNs = System.nanoTime();
    trial.rig.run(((Tidemark) trial.product()).launcher(), "sim", "--seeds", "1.." + seeds);
    trial.record("Time per seed, s", Trial.secondsSince(startNs) / seeds);
  }
}
