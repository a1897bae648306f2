package dev.tidemark.sim;

import dev.tidemark.env.Probe;
import dev.tidemark.sim.fault.FaultKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a series of seeds and aggregates their results. A sample of the seeds runs twice, and a
 * nondeterministic seed counts as a violation. Probes are counted per process, so only one batch
 * may run at a time.
 */
public final class SimulationBatch {
  private static final int REPEATS_ONE_IN = 50;
  private static final double MS_PER_S = 1e3;

  private final LongFunction<Simulation.Outcome> runner;
  private final Map<FaultKind, Integer> faults = new EnumMap<>(FaultKind.class);
  private final List<Long> failedSeeds = new ArrayList<>();
  private final List<Long> nondeterministicSeeds = new ArrayList<>();
  private final CoverageReport report = new CoverageReport();
  private int runs;
  private int repeated;
  private long events;
  private long virtualMs;
  private long acknowledged;

  public SimulationBatch(LongFunction<Simulation.Outcome> runner) {
    this.runner = runner;
    Probe.resetAll();
  }

  public Simulation.Outcome run(long seed) {
    Simulation.Outcome outcome = runner.apply(seed);
    if (runs++ % REPEATS_ONE_IN == 1) {
      repeated++;
      if (runner.apply(seed).hash() != outcome.hash()) {
        nondeterministicSeeds.add(seed);
      }
    }
    if (!outcome.violations().isEmpty()) {
      failedSeeds.add(seed);
    }
    outcome.faults().forEach((kind, count) -> faults.merge(kind, count, Integer::sum));
    report.add(outcome);
    events += outcome.events();
    virtualMs += outcome.virtualMs();
    acknowledged += outcome.acknowledged();
    return outcome;
  }

  /** Whether every run so far has passed. */
  public boolean passed() {
    return failedSeeds.isEmpty() && nondeterministicSeeds.isEmpty();
  }

  /** The rare branches that no run has reached. */
  public List<Probe> missedProbes() {
    return Stream.of(Probe.values()).filter(probe -> probe.count() == 0).toList();
  }

  public CoverageReport report() {
    return report;
  }

  /** The kinds of faults that were injected. */
  public Set<FaultKind> faultKinds() {
    return faults.keySet();
  }

  /** Returns a human-readable summary; {@code realMs} is the batch's elapsed real time. */
  public String summary(long realMs) {
    List<Probe> missed = missedProbes();
    int probes = Probe.values().length;
    return String.join(
        System.lineSeparator(),
        "runs: %,d, %s"
            .formatted(runs, failedSeeds.isEmpty() ? "all passed" : "BROKEN: seeds " + failedSeeds),
        "run twice: %d%s"
            .formatted(
                repeated,
                nondeterministicSeeds.isEmpty()
                    ? ""
                    : ", BROKEN: nondeterministic seeds " + nondeterministicSeeds),
        "%,d events, %,d records acknowledged, %,.0f virtual s in %,.1f s (%,d times real time)"
            .formatted(
                events,
                acknowledged,
                virtualMs / MS_PER_S,
                realMs / MS_PER_S,
                virtualMs / Math.max(1, realMs)),
        "faults: "
            + (faults.isEmpty()
                ? "none"
                : faults.entrySet().stream()
                    .map(one -> one.getKey().word() + " " + one.getValue())
                    .collect(Collectors.joining(", "))),
        "rare branches reached: %d of %d%s"
            .formatted(
                probes - missed.size(),
                probes,
                missed.isEmpty() ? "" : "; not reached: " + missed));
  }
}
