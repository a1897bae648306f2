package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultShape;
import dev.tidemark.sim.load.Bystander;
import dev.tidemark.virtual.OtherProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs of {@link Simulation}. For other seeds, pass {@code -Dtidemark.sim.seed=N}. */
@Tag("slow")
class SimulationTest {
  private static final long SEED = Long.getLong("tidemark.sim.seed", 1);
  private static final boolean IS_LONG = Long.getLong("tidemark.rounds", 1) > 1;
  private static final int RUNS = Integer.getInteger("tidemark.sim.runs", IS_LONG ? 1_000 : 50);
  private static final Simulation.Plan USUAL = new Simulation.Plan(Layout.DEFAULT, 60);

  static SimulationBatch assertHolds(Simulation.Plan plan, int runs) {
    long beganMs = System.currentTimeMillis();
    SimulationBatch batch = new SimulationBatch(seed -> new Simulation(seed, plan, null).run());
    for (long seed = SEED; seed < SEED + runs; seed++) {
      Simulation.Outcome outcome = batch.run(seed);
      assertThat(outcome.violations()).as("seed %d", seed).isEmpty();
      assertThat(outcome.acknowledged()).as("seed %d", seed).isPositive();
    }
    String summary = batch.summary(System.currentTimeMillis() - beganMs);
    System.out.printf("%s from seed %d%n%s%n", plan.layout(), SEED, summary);
    assertThat(batch.passed()).as(summary).isTrue();
    return batch;
  }

  /** Some faults and requests, such as FetchSnapshot, occur in only a few seeds of a hundred. */
  private static boolean hasDrawnEverything(SimulationBatch batch) {
    return batch.faultKinds().size() == FaultKind.values().length
        && NotDrawn.withoutReason(batch.report().total()).isEmpty();
  }

  @Test
  void theGuaranteesHoldUnderAllFaults() {
    SimulationBatch batch = assertHolds(USUAL, RUNS);
    for (long seed = SEED + RUNS; seed < SEED + 3L * RUNS && !hasDrawnEverything(batch); seed++) {
      assertThat(batch.run(seed).violations()).as("seed %d", seed).isEmpty();
    }
    assertThat(batch.faultKinds()).containsExactly(FaultKind.values());
    assertThat(batch.report().total().bystanderRequestsWithoutLease()).isPositive();
    assertThat(Bystander.Kind.values())
        .allMatch(kind -> batch.report().total().bystanderRequests(kind) > 0);
    assertThat(batch.report().total().features()).containsExactly(Feature.values());
    assertThat(NotDrawn.withoutReason(batch.report().total()))
        .as("draw these, or give a reason in NotDrawn")
        .isEmpty();
    assertThat(NotDrawn.outdated(batch.report().total()))
        .as("remove these from NotDrawn")
        .isEmpty();
    if (IS_LONG) {
      assertThat(batch.missedProbes()).isEmpty();
    }
  }

  @Test
  void theGuaranteesHoldWithSeparateVotersAndManyPartitions() {
    var unused =
        assertHolds(new Simulation.Plan(new Layout(3, true, 30, 200), 60), IS_LONG ? 20 : 2);
  }

  @Test
  void theGuaranteesHoldWithSeparateVoters() {
    var unused =
        assertHolds(new Simulation.Plan(new Layout(3, true, 3, 200), 60), IS_LONG ? 100 : 5);
  }

  @Test
  void theGuaranteesHoldWithFiveNodes() {
    var unused =
        assertHolds(new Simulation.Plan(new Layout(5, false, 3, 200), 60), IS_LONG ? 20 : 2);
  }

  @Test
  void aSeedGivesTheSameRunInEveryProcessAndOnEveryJdk() throws Exception {
    long hash = hashOf(SEED);
    if (OtherProcess.jdks().size() == 1) {
      System.out.println("no other JDK is installed beside this one: compared on this one only");
    }
    for (Path jdk : OtherProcess.jdks()) {
      System.out.println("the same seed on " + jdk.getFileName());
      assertThat(OtherProcess.lastLineOf(jdk, SimulationTest.class, String.valueOf(SEED)))
          .as("on %s", jdk)
          .isEqualTo(String.valueOf(hash));
    }
    assertThat(hashOf(SEED + 1)).isNotEqualTo(hash);
  }

  @Test
  void aBatchDetectsANondeterministicSeed() {
    AtomicInteger seconds = new AtomicInteger();
    SimulationBatch batch =
        new SimulationBatch(
            seed ->
                new Simulation(
                        seed,
                        new Simulation.Plan(
                            Layout.DEFAULT, seconds.incrementAndGet(), Map.of(), Set.of()),
                        null)
                    .run());
    assertThat(batch.run(1).violations()).isEmpty();
    assertThat(batch.run(2).violations()).isEmpty();
    assertThat(batch.passed()).isFalse();
    assertThat(batch.summary(1)).contains("nondeterministic seeds [2]");
  }

  private static long hashOf(long seed) {
    return new Simulation(seed, new Simulation.Plan(Layout.DEFAULT, 20), null).run().hash();
  }

  /** Prints the trace hash of a seed's run. */
  public static void main(String[] args) {
    System.out.println(hashOf(Long.parseLong(args[0])));
  }

  @Test
  @Tag("nightly")
  void shareGroupsKeepTheirGuaranteesThroughPowerOutages() {
    var plan =
        new Simulation.Plan(
            Layout.DEFAULT,
            20,
            Map.of(FaultKind.POWER_LOSS_ALL, new FaultShape(12, 500)),
            Set.of());
    List<Simulation.Outcome> outcomes =
        LongStream.range(SEED, SEED + Math.min(RUNS, 200))
            .mapToObj(seed -> new Simulation(seed, plan, null))
            .filter(Simulation::hasShareGroups)
            .map(Simulation::run)
            .toList();
    assertThat(outcomes)
        .isNotEmpty()
        .allSatisfy(one -> assertThat(one.violations()).as("seed %d", one.seed()).isEmpty());
  }
}
