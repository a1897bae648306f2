package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.Arrays;

/** The tail latency of one load that lasts through many segments. */
final class Hold extends Workload {
  private static final int SECONDS = 600;
  private static final int WINDOWS = 60;

  Hold() {
    super(
        Rows.HOLD,
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        "The load of `sustained` for ten minutes, at half of the baseline's highest rate in this report, or else at that workload's first step.");
  }

  @Override
  public boolean needsBaselineFirst() {
    return true;
  }

  @Override
  void run(Trial trial) throws Exception {
    double highest = trial.baselineFigure(Rows.SUSTAINED, Rows.HIGHEST_RATE).orElse(0);
    double rate = highest > 0 ? highest / 2 : Rows.OFFERED_RATES.get(0);
    double seconds = trial.sizing.seconds(SECONDS);
    SustainedTopics topics = new SustainedTopics(trial, rate);
    SustainedTopics.Phase phase = topics.measure(rate, seconds);
    double[] allMs = phase.outcome().latenciesMs();
    Samples samples = new Samples(allMs);
    trial.record(Rows.HELD_RATE, rate);
    trial.record(Rows.HELD_MINUTES, seconds / 60);
    trial.record("p50, ms", samples.percentile(50));
    trial.record("p99, ms", samples.percentile(99));
    trial.record("p99.9, ms", samples.percentile(99.9));
    trial.record("Maximum, ms", samples.percentile(100));
    trial.record("CPU, % of a core", phase.used().percentOfCore());
    trial.record("JIT compilers, % of that", 100 * phase.used().jitShare());
    trial.record("RSS, MB", phase.used().rssBytes() / 1e6);
    topics.recordRetention();
    trial.record("Steal time, % of a core", phase.used().stealPercentOfCore());
    int size = Math.max(1, allMs.length / WINDOWS);
    for (int from = 0; from + size <= allMs.length; from += size) {
      trial.record(
          Rows.WINDOW_P99,
          new Samples(Arrays.copyOfRange(allMs, from, from + size)).percentile(99));
    }
  }
}
