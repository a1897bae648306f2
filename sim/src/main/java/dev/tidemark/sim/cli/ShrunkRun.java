package dev.tidemark.sim.cli;

import dev.tidemark.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * A run with the same violation as a longer one, but with fewer faults and less time.
 *
 * @param plan how to repeat it
 */
record ShrunkRun(Simulation.Plan plan, Simulation.Outcome outcome) {
  private static final int MAX_TRIES = 60;
  private static final int SIGNATURE_LENGTH = 32;

  /**
   * Searches for the smallest run that reproduces a violation.
   *
   * @param runner runs the same seed with another plan
   */
  static ShrunkRun of(
      Simulation.Outcome failed,
      Simulation.Plan plan,
      Function<Simulation.Plan, Simulation.Outcome> runner) {
    Search search = new Search(new ShrunkRun(plan, failed), runner);
    search.shorten();
    search.removeFaults();
    return search.best;
  }

  /** Returns a violation's signature, which ignores offsets, node ids and times. */
  static String signatureOf(String violation) {
    String text = violation.replaceAll("[0-9][0-9,]*", "#");
    return text.substring(0, Math.min(SIGNATURE_LENGTH, text.length()));
  }

  /** Tries smaller plans, and keeps each that reproduces the violation. */
  private static final class Search {
    private final String signature;
    private final Function<Simulation.Plan, Simulation.Outcome> runner;
    private ShrunkRun best;
    private int tries;

    Search(ShrunkRun first, Function<Simulation.Plan, Simulation.Outcome> runner) {
      this.best = first;
      this.runner = runner;
      this.signature = signatureOf(first.outcome.violations().get(0));
    }

    private boolean tryPlan(int seconds, Set<Integer> without) {
      if (tries++ >= MAX_TRIES) {
        return false;
      }
      Simulation.Plan plan =
          new Simulation.Plan(best.plan.layout(), seconds, best.plan.faults(), without);
      Simulation.Outcome outcome = runner.apply(plan);
      if (outcome.violations().stream().noneMatch(one -> signatureOf(one).equals(signature))) {
        return false;
      }
      best = new ShrunkRun(plan, outcome);
      return true;
    }

    /** Shortens the run, halving the step after each failed try. */
    void shorten() {
      int step = best.plan.seconds() / 2;
      while (step > 0) {
        if (best.plan.seconds() <= step
            || !tryPlan(best.plan.seconds() - step, best.plan.without())) {
          step /= 2;
        }
      }
    }

    /** Removes halves of the faults, then quarters, and finally single faults. */
    void removeFaults() {
      List<Integer> remaining = remainingFaults();
      for (int size = (remaining.size() + 1) / 2; size > 0; size = size == 1 ? 0 : (size + 1) / 2) {
        for (int from = 0; from < remaining.size(); from += size) {
          Set<Integer> without = new TreeSet<>(best.plan.without());
          without.addAll(remaining.subList(from, Math.min(remaining.size(), from + size)));
          boolean _ = tryPlan(best.plan.seconds(), without);
        }
        remaining = remainingFaults();
      }
    }

    private List<Integer> remainingFaults() {
      List<Integer> remaining = new ArrayList<>(best.outcome.faultNumbers());
      remaining.removeAll(best.plan.without());
      return remaining;
    }
  }
}
