package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.fault.FaultKind;
import dev.tidemark.sim.fault.FaultShape;
import dev.tidemark.virtual.OtherProcess;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs of {@link Simulation}. Each {@code -Dtidemark.sample=N} has seeds of its own. {@code
 * -Dtidemark.sim.seed=N} sets the first seed instead.
 */
@Tag("slow")
@Tag("seeds")
class SimulationTest {
  static final Simulation.Plan USUAL = new Simulation.Plan(Layout.DEFAULT, 60);

  /** As many as the longest run takes. */
  private static final int SEEDS_PER_SAMPLE = 1_000;

  private static final long SEED =
      Long.getLong("tidemark.sim.seed", 1 + SEEDS_PER_SAMPLE * Long.getLong("tidemark.sample", 0));
  private static final boolean IS_LONG = Long.getLong("tidemark.rounds", 1) > 1;
  private static final int RUNS =
      Integer.getInteger("tidemark.sim.runs", IS_LONG ? SEEDS_PER_SAMPLE : 40);

  static SimulationBatch batchOf(Simulation.Plan plan) {
    return new SimulationBatch(seed -> new Simulation(seed, plan, null).run());
  }

  /** {@code options} are those of {@code tidemark sim} for the batch's plan. */
  static void assertPasses(SimulationBatch batch, long seed, String options) {
    Simulation.Outcome outcome = batch.run(seed);
    String repeat = ("repeat it with bin/tidemark sim --seed " + seed + " " + options).strip();
    assertThat(outcome.violations()).as(repeat).isEmpty();
    assertThat(outcome.acknowledged()).as(repeat).isPositive();
    assertThat(batch.passed()).as("a second run gave another hash; " + repeat).isTrue();
  }

  private static SimulationBatch assertHolds(Simulation.Plan plan, String options, int runs) {
    long beganMs = System.currentTimeMillis();
    SimulationBatch batch = batchOf(plan);
    for (long seed = SEED; seed < SEED + runs; seed++) {
      assertPasses(batch, seed, options);
    }
    String summary = batch.summary(System.currentTimeMillis() - beganMs);
    System.out.printf("%s from seed %d%n%s%n", plan.layout(), SEED, summary);
    return batch;
  }

  private static void assertHolds(Layout layout, int runs) {
    String options =
        "--nodes "
            + layout.nodes()
            + " --partitions "
            + layout.partitions()
            + (layout.votersApart() ? " --voters-apart" : "");
    var _ = assertHolds(new Simulation.Plan(layout, 60), options, runs);
  }

  @Test
  void theGuaranteesHoldUnderAllFaults() {
    SimulationBatch batch = assertHolds(USUAL, "", RUNS);
    assertThat(NotDrawn.outdated(batch.report().total()))
        .as("remove these from NotDrawn; repeat it with -Dtidemark.sim.seed=" + SEED)
        .isEmpty();
    if (IS_LONG && SEED == 1) { // other seeds could miss a branch by chance
      assertThat(batch.missedProbes()).isEmpty();
    }
  }

  @Test
  void theGuaranteesHoldWithSeparateVotersAndManyPartitions() {
    assertHolds(new Layout(3, true, 30, 200), IS_LONG ? 20 : 2);
  }

  @Test
  void theGuaranteesHoldWithSeparateVoters() {
    assertHolds(new Layout(3, true, 3, 200), IS_LONG ? 100 : 5);
  }

  @Test
  void theGuaranteesHoldWithFiveNodes() {
    assertHolds(new Layout(5, false, 3, 200), IS_LONG ? 20 : 2);
  }

  /** A full disk takes only some batches of a voter's append, and then the power fails. */
  @Test
  void aVoterMayLoseTheBatchesOfAnAppendThatRanOutOfSpace() {
    var plan = new Simulation.Plan(new Layout(3, true, 30, 200), 60);
    assertPasses(batchOf(plan), 1980001, "--nodes 3 --partitions 30 --voters-apart");
  }

  /** A deposed leader repairs a lost segment from a compacted copy, and then diverges. */
  @Test
  void aLogThatDivergesBelowItsCompactionHorizonListsOnlyTheDivergedRecords() {
    assertPasses(batchOf(USUAL), 87001886, "");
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
          .as("on %s; repeat it with -Dtidemark.sim.seed=%d", jdk, SEED)
          .isEqualTo(String.valueOf(hash));
    }
    assertThat(hashOf(SEED + 1)).isNotEqualTo(hash);
  }

  @Test
  void aBatchDetectsANondeterministicSeed() {
    AtomicInteger seconds = new AtomicInteger();
    SimulationBatch batch =
        new SimulationBatch(seed ->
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
  void shareGroupsKeepTheirGuaranteesThroughPowerOutages() {
    var plan =
        new Simulation.Plan(
            Layout.DEFAULT,
            20,
            Map.of(FaultKind.POWER_LOSS_ALL, new FaultShape(12, 500)),
            Set.of());
    LongStream.iterate(SEED, seed -> seed + 1)
        .mapToObj(seed -> new Simulation(seed, plan, null))
        .filter(Simulation::hasShareGroups)
        .limit(IS_LONG ? 50 : 5)
        .map(Simulation::run)
        .forEach(one ->
            assertThat(one.violations())
                .as(
                    "repeat it with bin/tidemark sim --seed %d --seconds 20 --faults power-loss-all:12:500",
                    one.seed())
                .isEmpty());
  }
}
