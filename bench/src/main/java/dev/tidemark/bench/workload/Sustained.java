package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.ClusterSpec;

/** Latency against offered load, up to saturation. */
final class Sustained extends Workload {
  private static final double MAX_P99_MS = 50;
  private static final int STEP_SECONDS = 60;

  Sustained() {
    super(
        Rows.SUSTAINED,
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        "Three nodes. The load rises in steps of a minute until the median latency exceeds 50 ms. "
            + SustainedTopics.METHOD);
  }

  @Override
  void run(Trial trial) throws Exception {
    SustainedTopics topics = new SustainedTopics(trial, Rows.OFFERED_RATES.get(0));
    int highest = 0;
    for (int rate : Rows.OFFERED_RATES) {
      SustainedTopics.Phase phase = topics.measure(rate, trial.sizing.seconds(STEP_SECONDS));
      Samples samples = new Samples(phase.outcome().latenciesMs());
      trial.record(Rows.stepLatency(rate, 50), samples.percentile(50));
      trial.record(Rows.stepLatency(rate, 99), samples.percentile(99));
      trial.record(rate + " MB/s, CPU, % of a core", phase.used().percentOfCore());
      trial.record("Steal time, % of a core", phase.used().stealPercentOfCore());

      highest = samples.percentile(99) < MAX_P99_MS ? rate : highest;
      if (samples.median() > MAX_P99_MS) {
        trial.record("Written when saturated, MB/s", phase.writeRate());
        break;
      }
    }
    trial.record(Rows.HIGHEST_RATE, highest);
    topics.recordRetention();
  }
}
