package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.List;

/** The rate of a Java producer that spreads its records over 100 partitions. */
final class RoundRobin extends Workload {
  private static final int PARTITIONS = 100;

  /** What a record of 1 KiB takes on three nodes, doubled to leave half of the disk free. */
  private static final int DISK_BYTES_PER_RECORD = 2 * 3 * 1_100;

  private final int seconds;
  private final List<Boolean> syncing;

  private RoundRobin(String name, int seconds, List<Boolean> syncing, String topics) {
    super(
        name,
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        "Three nodes. The producer of `synced` writes to 100 partitions at full speed for %d s, %s."
            .formatted(seconds, topics));
    this.seconds = seconds;
    this.syncing = syncing;
  }

  static RoundRobin inPageCache() {
    return new RoundRobin(
        "round-robin", 5, List.of(false), "without syncs. It is meant for `--pairs`");
  }

  static RoundRobin sustained() {
    return new RoundRobin(
        "synced-sustained",
        60,
        List.of(false, true),
        "without and with syncs, or until half of the free disk space is used");
  }

  @Override
  void run(Trial trial) throws Exception {
    for (boolean syncs : syncing) {
      warmUp(trial, syncs);
      try (var topic = new SpreadTopic(trial, PARTITIONS, syncs)) {
        double rate = topic.warmUp(trial.sizing.scale());
        topic.measureRate(
            Math.min(
                trial.sizing.seconds(seconds),
                trial.rig.freeBytes() / (rate * DISK_BYTES_PER_RECORD)));
        topic.finish();
      }
      trial.deleteLeftovers();
    }
  }

  /**
   * Full batches make so few calls that the disk would fill before their code is compiled. So small
   * ones go first, and all rounds use one topic.
   */
  private static void warmUp(Trial trial, boolean syncs) throws Exception {
    String load = Rows.topic(PARTITIONS, syncs);
    try (var topic = new SpreadTopic(trial, PARTITIONS, syncs)) {
      WarmUp.untilSteady(
          trial,
          trial.cluster(),
          load + ", paced",
          50,
          () -> {
            topic.warmUpPaced(4);
            return 1.0; // the rate is fixed
          });
      WarmUp.untilSteady(trial, trial.cluster(), load, 30, () -> topic.warmUp(4));
      topic.finish();
    }
    trial.deleteLeftovers();
  }
}
