package dev.tidemark.sim.planted;

import dev.tidemark.env.Probe;
import dev.tidemark.sim.MovesDuringFailoverTest;
import dev.tidemark.sim.scenario.Scenario;
import dev.tidemark.sim.scenario.ScenarioRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.function.Function;

/**
 * Injects a fault that makes a replica diverge, and checks that all replicas are equal in the end.
 * Loaded with the classes of a planted bug.
 *
 * @param story a scenario with {@code %s} for the brokers' configs; empty for a log directory move
 */
public record DivergenceRun(String story) implements Function<Long, String> {
  static final String REPAIRED = "found and repaired";
  static final String DIVERGED = "diverged: ";

  private static final String INTERVAL = "tidemark.replica.compare.interval.ms";
  private static final int MOVE_SEEDS = 4;

  @Override
  public String apply(Long intervalMs) {
    Probe.resetAll();
    try {
      String failure = story.isEmpty() ? move(intervalMs) : play(intervalMs);
      if (failure != null) {
        return DIVERGED + failure;
      }
      return Probe.REPLICA_DIFFERS.count() > 0 ? REPAIRED : "no difference was found";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String play(long intervalMs) throws IOException {
    Scenario scenario = Scenario.parse("story", story.formatted(INTERVAL + "=" + intervalMs));
    return new ScenarioRun(scenario, line -> {}).run().failure();
  }

  private static String move(long intervalMs) throws IOException {
    try {
      for (long seed = 1; seed <= MOVE_SEEDS; seed++) {
        new MovesDuringFailoverTest().run(seed, Map.of(INTERVAL, String.valueOf(intervalMs)));
      }
      return null;
    } catch (AssertionError e) {
      return e.getMessage();
    }
  }
}
