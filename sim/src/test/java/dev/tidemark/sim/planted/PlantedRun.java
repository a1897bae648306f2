package dev.tidemark.sim.planted;

import dev.tidemark.sim.Layout;
import dev.tidemark.sim.Simulation;
import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultShape;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;

/** Runs simulations until one violates a guarantee. Loaded with the classes of a planted bug. */
public record PlantedRun(String topic, boolean comparesReplicas) implements IntFunction<String> {
  static final String CAUGHT = "caught by ";

  /** The runs that pass in {@code SimulationTest} without the bug. */
  private static final Simulation.Plan PLAN = new Simulation.Plan(Layout.DEFAULT, 60);

  /** Only in this layout does a replaced disk get a new directory id. */
  private static final Simulation.Plan VOTERS_APART =
      new Simulation.Plan(new Layout(3, true, 3, 200), 60);

  private static final int VOTERS_APART_EVERY = 4;

  /**
   * Under the usual mix of faults, a topic hardly ever loses records that a share group has
   * finished.
   */
  private static final Simulation.Plan OUTAGES =
      new Simulation.Plan(
          Layout.DEFAULT, 20, Map.of(FaultKind.POWER_LOSS_ALL, new FaultShape(12, 500)), Set.of());

  /** Runs seeds 1 to {@code last} and describes the outcome. */
  @Override
  public String apply(int last) {
    boolean needsTransactions = topic.equals("transactions.txt");
    boolean needsShareGroups = topic.equals("share.txt");
    for (int seed = 1; seed <= last; seed++) {
      Simulation simulation = simulation(seed, PLAN);
      if ((needsTransactions && !simulation.hasTransactions())
          || (needsShareGroups && !simulation.hasShareGroups())) {
        continue;
      }
      List<String> violations = simulation.run().violations();
      if (violations.isEmpty()
          && !needsTransactions
          && !needsShareGroups
          && seed % VOTERS_APART_EVERY == 0) {
        violations = simulation(seed / VOTERS_APART_EVERY, VOTERS_APART).run().violations();
      }
      if (violations.isEmpty() && needsShareGroups) {
        violations = simulation(seed, OUTAGES).run().violations();
      }
      // A run that merely throws proves nothing about the checkers, so the search goes on.
      if (!violations.isEmpty() && !violations.get(0).startsWith("an event failed")) {
        return CAUGHT + "seed " + seed + ": " + violations.get(0).lines().findFirst().orElse("");
      }
    }
    return "not caught by seeds 1 to " + last;
  }

  private Simulation simulation(int seed, Simulation.Plan plan) {
    Simulation simulation = new Simulation(seed, plan, null);
    return comparesReplicas ? simulation : simulation.withoutComparison();
  }
}
