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
  private static final int SIGN_LENGTH = 32;

  /**
 * Searches for the smallest run that reproduces a violation.
 *
 * @param runner runs the same seed with another plan
 */
  static ShrunkRun of(
      Simulation.Outcome broken,
      Simulation.Plan plan,
      Function<Simulation.Plan, Simulation.Outcome> runner) {
    Search search = new Search(new ShrunkRun(plan, broken), runner);
    search.shorten();
    search.leaveOut();
    return search.best;
  }

  /** Returns a violation's signature, which ignores offsets, node ids and times. */
  static String signOf(String violation) {
    String text = violation.replaceAll("[0-9][0-9,]*", "#");
    return text.substring(0, Math.min(SIGN_LENGTH, text.length()));
  }

  /** Tries smaller plans, and keeps each that reproduces the violation. */
  private static final class Search {
    private final String sign;
    private final Function<Simulation.Plan, Simulation.Outcome> runner;
    private ShrunkRun best;
    private int tries;

    Search(ShrunkRun first, Function<Simulation.Plan, Simulation.Outcome> runner) {
      this.best = first;
      this.runner = runner;
      this.sign = signOf(first.outcome.violations().get(0));
    }

    private boolean take(int seconds, Set<Integer> without) {
      if (tries++ >= MAX_TRIES) {
        return false;
      }
      Simulation.Plan plan =
          new Simulation.Plan(best.plan.layout(), seconds, best.plan.faults(), without);
      Simulation.Outcome outcome = runner.apply(plan);
      if (outcome.violations().stream().noneMatch(one -> signOf(one).equals(sign))) {
        return false;
      }
      best = new ShrunkRun(plan, outcome);
      return true;
    }

    /** Shortens the run, halving the step after each failed try. */
    void shorten() {
      int step = best.plan.seconds() / 2;
      while (step > 0) {
        if (best.plan.seconds() <= step || !take(best.plan.seconds() - step, best.plan.without())) {
          step /= 2;
        }
      }
    }

    /** Removes halves of the faults, then quarters, and finally single faults. */
    void leaveOut() {
      List<Integer> there = there();
      for (int size = (there.size() + 1) / 2; size > 0; size = size == 1 ? 0 : (size + 1) / 2) {
        for (int from = 0; from < there.size(); from += size) {
          Set<Integer> without = new TreeSet<>(best.plan.without());
          without.addAll(there.subList(from, Math.min(there.size(), from + size)));
          boolean unused = take(best.plan.seconds(), without);
        }
        there = there();
      }
    }

    private List<Integer> there() {
      List<Integer> there = new ArrayList<>(best.outcome.faultNumbers());
      there.removeAll(best.plan.without());
      return there;
    }
  }
}
