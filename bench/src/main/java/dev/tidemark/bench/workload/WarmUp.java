package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Usage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;

/**
 * Repeats a load until JIT compilation has settled or the time limit is reached, and notes in the
 * report which of the two happened.
 */
final class WarmUp {
  /**
   * A rate is steady when neither of the last two rounds exceeds the best earlier round by more
   * than this factor.
   */
  private static final double MAX_GAIN = 1.05;

  /** The largest share of the nodes' CPU time that the JIT compilers may use in a steady round. */
  static final double MAX_JIT_SHARE = 0.05;

  private WarmUp() {}

  /**
   * Warms a cluster up, unless it has already run a load of this name.
   *
   * @param secondsPerNode the time limit per node; more nodes need longer, because their JIT
   *     compilers share the cores
   * @param round runs the load for a few seconds, and returns its rate
   */
  static void untilSteady(
      Trial trial, Cluster cluster, String load, double secondsPerNode, Callable<Double> round)
      throws Exception {
    double limit = trial.sizing.maxWarmUpSeconds(secondsPerNode * cluster.size());
    if (!cluster.needsWarmUp(load)) {
      return;
    }
    if (limit == 0) {
      trial.note(load + " had no warm-up.");
      return;
    }
    long startNs = System.nanoTime();
    List<Double> rates = new ArrayList<>();
    double jitShare;
    do {
      Usage before = cluster.usage();
      rates.add(round.call());
      jitShare = cluster.usage().since(before).jitShare();
    } while (!isSteady(rates, jitShare) && Trial.secondsSince(startNs) < limit);
    trial.note(
        String.format(
            Locale.ROOT,
            "%s was %s after %.0f s of warm-up, with %.0f%% of the CPU in JIT compilers.",
            load,
            isSteady(rates, jitShare) ? "steady" : "**not steady**",
            Trial.secondsSince(startNs),
            100 * jitShare));
  }

  static boolean isSteady(List<Double> rates, double jitShare) {
    int split = rates.size() - 2;
    return split > 0
        && jitShare <= MAX_JIT_SHARE
        && Collections.max(rates.subList(split, rates.size()))
            <= MAX_GAIN * Collections.max(rates.subList(0, split));
  }
}
