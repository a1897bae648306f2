package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.ClusterSpec;
import java.util.List;
import java.util.Locale;

/** What {@code flush.messages=1} costs a producer that writes to many partitions. */
final class SyncedWrites extends Workload {
  private static final double ROUND_SECONDS = 2;
  private static final double WARM_UP_ROUND_SECONDS = 1;

  SyncedWrites() {
    super(
        "synced",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes. A topic that syncs and one that does not take turns in rounds of 2 s,
        with the page cache flushed before each. A Java producer with `linger.ms=5` spreads records
        of 1 KiB round robin. Its `batch.size` is 128 KiB for 100 partitions and 16 KiB for 1,000,
        so that its buffer holds two batches for each. A rate counts what is acknowledged during the
        round at full speed. Paced rounds send 2,000 records a second, each timed from when it was
        due. CPU is without the JIT compilers.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int partitions : Rows.SYNCED_PARTITIONS) {
      boolean isFirst = partitions == Rows.SYNCED_PARTITIONS.get(0);
      trial.deleteLeftovers();
      try (var synced = new SpreadTopic(trial, partitions, true);
          var unsynced = new SpreadTopic(trial, partitions, false)) {
        List<SpreadTopic> topics = List.of(synced, unsynced);
        double seconds = trial.sizing.seconds(ROUND_SECONDS);
        double warmUpSeconds = Math.min(seconds, WARM_UP_ROUND_SECONDS);
        WarmUp.untilSteady(
            trial,
            trial.cluster(),
            String.format(Locale.ROOT, "Writing to %,d partitions", partitions),
            isFirst ? 7 : 1.5,
            () -> synced.warmUp(warmUpSeconds) + unsynced.warmUp(warmUpSeconds));
        for (int round = 0; round < trial.sizing.rounds(3); round++) {
          for (SpreadTopic topic : topics) {
            topic.measureRate(seconds);
          }
        }
        if (isFirst) {
          measureLatency(trial, topics, seconds, warmUpSeconds);
        }
        for (SpreadTopic topic : topics) {
          topic.finish();
        }
      }
    }
  }

  private static void measureLatency(
      Trial trial, List<SpreadTopic> topics, double seconds, double warmUpSeconds)
      throws Exception {
    // Small batches take other paths, whose compilation would otherwise make up the tail.
    WarmUp.untilSteady(
        trial,
        trial.cluster(),
        "Paced writing",
        10,
        () -> {
          for (SpreadTopic topic : topics) {
            topic.warmUpPaced(warmUpSeconds);
          }
          return 1.0; // the rate is fixed
        });
    for (int round = 0; round < trial.sizing.rounds(5); round++) {
      for (SpreadTopic topic : topics) {
        topic.measureLatency(seconds);
      }
    }
  }
}
