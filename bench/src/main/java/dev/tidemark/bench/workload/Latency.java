package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.PacedWriter;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.StealLog;
import dev.tidemark.bench.rig.Usage;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** The latency and the CPU cost of a small, steady writer on an otherwise idle cluster. */
final class Latency extends Workload {
  static final int RECORDS_PER_SECOND = 500;

  static final String WRITER =
      RECORDS_PER_SECOND
          + " records of 100 B a second go to one partition, each timed from when it was due";

  private static final int PAUSE_MS = 20;

  private final int seconds;

  Latency(String name, ClusterSpec spec, int seconds) {
    super(name, Subject.ANY_BROKER, spec, nodes(spec) + WRITER + ", for " + seconds + " s.");
    this.seconds = seconds;
  }

  @Override
  void run(Trial trial) throws Exception {
    double cpuMicros = measure(trial, () -> Trial.sleep(trial.sizing.seconds(seconds)));
    trial.record(Rows.PACED_CPU, cpuMicros);
    trial.observe(trial.cluster(), 5); // until the topic is deleted
    trial.record(
        "Idle CPU afterwards, % of a core", trial.observe(trial.cluster(), 15).percentOfCore());
  }

  /**
   * Records the writer's percentiles for as long as {@code meanwhile} runs. Returns the nodes' CPU
   * time per record in microseconds, without that of their JIT compilers.
   */
  static double measure(Trial trial, Callable<?> meanwhile) throws Exception {
    Cluster cluster = trial.cluster();
    WriteLoad.UNBATCHED.warmUp(trial, cluster, WriteLoad.UNBATCHED.title());
    Topic topic = cluster.topics().create(1);
    AtomicLong earlierRecords = new AtomicLong(1);
    // Warm up with a paced writer too, because it exercises other code paths in the broker than an
    // unthrottled one.
    Callable<Double> round =
        () -> {
          double[] discardedMs =
              PacedWriter.latenciesMs(topic, RECORDS_PER_SECOND, () -> trial.observe(cluster, 3));
          earlierRecords.addAndGet(discardedMs.length);
          return (double) RECORDS_PER_SECOND;
        };
    var _ = round.call(); // every new topic needs one, even on a warm cluster
    WarmUp.untilSteady(trial, cluster, "The paced load", 40, round);

    Usage before = cluster.usage();
    StealLog steal = new StealLog();
    double[] latenciesMs =
        steal.recordDuring(() -> PacedWriter.latenciesMs(topic, RECORDS_PER_SECOND, meanwhile));
    Instant end = Instant.now();
    Usage used = cluster.usage().since(before);
    cluster.topics().requireRecords(topic, earlierRecords.get() + latenciesMs.length);
    cluster.topics().delete(topic);
    Samples samples = new Samples(latenciesMs);
    trial.record("Write latency p50, ms", samples.percentile(50));
    trial.record("Write latency p99, ms", samples.percentile(99));
    trial.record("Write latency p99.9, ms", samples.percentile(99.9));
    trial.record("Slowest write, ms", samples.percentile(100));
    recordPauses(trial, pauses(latenciesMs, end, steal));
    trial.record("Steal time, % of a core", used.stealPercentOfCore());
    trial.record("JIT compilers, % of the CPU", 100 * used.jitShare());
    return used.microsWithoutJit(latenciesMs.length);
  }

  /**
   * A run of slow writes.
   *
   * @param due when the first one was due
   * @param stealMs the CPU time that the host took around then
   */
  record Pause(Instant due, long slowestMs, long stealMs) {}

  static List<Pause> pauses(double[] latenciesMs, Instant end, StealLog steal) {
    List<Pause> pauses = new ArrayList<>();
    for (int i = 0; i < latenciesMs.length; i++) {
      if (latenciesMs[i] > PAUSE_MS && (i == 0 || latenciesMs[i - 1] <= PAUSE_MS)) {
        Instant due = end.minusMillis((latenciesMs.length - i) * 1_000L / RECORDS_PER_SECOND);
        long slowestMs =
            Math.round(
                Arrays.stream(latenciesMs, i, latenciesMs.length)
                    .takeWhile(ms -> ms > PAUSE_MS)
                    .max()
                    .orElseThrow());
        pauses.add(new Pause(due, slowestMs, steal.msBetween(due, due.plusMillis(slowestMs))));
      }
    }
    return pauses;
  }

  /**
   * Notes when each pause began, so that it can be looked up in the nodes' and the system's logs.
   */
  private static void recordPauses(Trial trial, List<Pause> pauses) {
    trial.record("Pauses above 20 ms", pauses.size());
    long unexplained = pauses.stream().filter(one -> one.stealMs == 0).count();
    trial.record("Of those, without steal time", (double) unexplained);
    if (!pauses.isEmpty()) {
      trial.note(
          pauses.stream()
              .limit(20)
              .map(one ->
                  "%d ms at %s (steal time %d ms)"
                      .formatted(
                          one.slowestMs, one.due.truncatedTo(ChronoUnit.MILLIS), one.stealMs))
              .collect(Collectors.joining(", ", "The first pauses were ", ".")));
    }
  }
}
