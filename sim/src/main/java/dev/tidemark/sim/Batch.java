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
 * Simulations of one plan, one after the other, and what they come to together. A sample of them
 * runs twice: a seed that gives two runs is a violation like any other. Probes are counted for the
 * whole process, so only one batch may be under way.
 */
public final class Batch {
  private static final int REPEATS_ONE_IN = 50;
  private static final double MS_PER_S = 1e3;

  private final LongFunction<Simulation.Outcome> runner;
  private final Map<FaultKind, Integer> faults = new EnumMap<>(FaultKind.class);
  private final List<Long> broken = new ArrayList<>();
  private final List<Long> unrepeatable = new ArrayList<>();
  private final ReachReport report = new ReachReport();
  private int runs;
  private int repeated;
  private long events;
  private long virtualMs;
  private long acknowledged;

  /** {@code runner} runs a seed. */
  public Batch(LongFunction<Simulation.Outcome> runner) {
    this.runner = runner;
    Probe.forgetAll();
  }

  /** Runs one more seed. */
  public Simulation.Outcome run(long seed) {
    Simulation.Outcome outcome = runner.apply(seed);
    if (runs++ % REPEATS_ONE_IN == 1) {
      repeated++;
      if (runner.apply(seed).hash() != outcome.hash()) {
        unrepeatable.add(seed);
      }
    }
    if (!outcome.violations().isEmpty()) {
      broken.add(seed);
    }
    outcome.faults().forEach((kind, count) -> faults.merge(kind, count, Integer::sum));
    report.add(outcome);
    events += outcome.events();
    virtualMs += outcome.virtualMs();
    acknowledged += outcome.acknowledged();
    return outcome;
  }

  /** Whether all held so far. */
  public boolean held() {
    return broken.isEmpty() && unrepeatable.isEmpty();
  }

  /** Rare branches that no run came through: nothing is proven of them. */
  public List<Probe> missedProbes() {
    return Stream.of(Probe.values()).filter(probe -> probe.count() == 0).toList();
  }

  public ReachReport report() {
    return report;
  }

  /** The kinds of faults that came. */
  public Set<FaultKind> faultKinds() {
    return faults.keySet();
  }

  /** A few lines for a person; {@code realMs} is how long all of it took. */
  public String summary(long realMs) {
    List<Probe> missed = missedProbes();
    int probes = Probe.values().length;
    return String.join(
        System.lineSeparator(),
        "runs: %,d, %s".formatted(runs, broken.isEmpty() ? "all held" : "BROKEN: seeds " + broken),
        "run twice: %d%s"
            .formatted(
                repeated,
                unrepeatable.isEmpty()
                    ? ""
                    : ", BROKEN: another run came of seeds " + unrepeatable),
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
