package dev.tidemark.sim.planted;

import dev.tidemark.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The simulations to try on a planted bug, in order. */
final class SeedSearch {
  private static final int VOTERS_APART_EVERY = 4;

  private SeedSearch() {}

  /**
   * The recorded run, and then later seeds with its options, since a change to the code alters what
   * a seed does. Those leave out the second cluster, which costs as much as the first.
   */
  static Iterable<SeededRun> from(SeededRun recorded, String topic, int runs) {
    return () ->
        Stream.iterate(recorded, SeededRun::next)
            .filter(run -> {
              Simulation simulation = run.simulation();
              return isWorthRunning(simulation, topic)
                  && (!topic.equals("journal.txt") || simulation.syncs())
                  && (run.equals(recorded) || !simulation.hasLink());
            })
            .limit(runs)
            .iterator();
  }

  /** Seeds 1 to {@code last} with the usual mix of faults, which knows nothing about the bug. */
  static Iterable<SeededRun> usual(String topic, int last) {
    List<SeededRun> runs = new ArrayList<>();
    for (int seed = 1; seed <= last; seed++) {
      if (!isWorthRunning(SeededRun.usual(seed).simulation(), topic)) {
        continue;
      }
      runs.add(SeededRun.usual(seed));
      if (topic.equals("share.txt")) {
        runs.add(SeededRun.withOutages(seed));
      } else if (!topic.equals("transactions.txt") && seed % VOTERS_APART_EVERY == 0) {
        runs.add(SeededRun.withVotersApart(seed / VOTERS_APART_EVERY));
      }
    }
    return runs;
  }

  private static boolean isWorthRunning(Simulation simulation, String topic) {
    return switch (topic) {
      case "transactions.txt" -> simulation.hasTransactions();
      case "cuts.txt" -> simulation.hasCuts() && simulation.hasTransactions();
      case "share.txt" -> simulation.hasShareGroups();
      case "tiering.txt" -> simulation.hasTiering();
      default -> true;
    };
  }
}
