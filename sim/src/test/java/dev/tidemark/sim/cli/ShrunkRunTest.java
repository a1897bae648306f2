package dev.tidemark.sim.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.Coverage;
import dev.tidemark.sim.Layout;
import dev.tidemark.sim.Simulation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShrunkRunTest {
  private static final Simulation.Plan ALL = new Simulation.Plan(Layout.DEFAULT, 60);

  /** Ten faults, one every six seconds. The third and the fifth together cause a violation. */
  private static Simulation.Outcome run(Simulation.Plan plan) {
    List<Integer> numbers = IntStream.rangeClosed(1, plan.seconds() / 6).boxed().toList();
    boolean breaks =
        numbers.containsAll(List.of(3, 5))
            && !plan.without().contains(3)
            && !plan.without().contains(5);
    List<String> violations =
        breaks ? List.of("log-matching at 31,000 ms: t-0") : List.of("something else");
    return new Simulation.Outcome(
        1, violations, Map.of(), List.of(), numbers, 0, 0, 0, 0, Map.of(), 0, 0, 0, new Coverage());
  }

  @Test
  void aFailingRunIsShrunkToTheFaultsAndTheTimeThatItNeeds() {
    ShrunkRun shrunk = ShrunkRun.of(run(ALL), ALL, ShrunkRunTest::run);

    assertThat(shrunk.plan().seconds()).isEqualTo(30);
    assertThat(shrunk.plan().without()).isEqualTo(Set.of(1, 2, 4));
  }

  @Test
  void aViolationsSignatureIgnoresItsNumbers() {
    assertThat(ShrunkRun.signatureOf("log-matching at 31,000 ms: t-0 on node 1"))
        .isEqualTo(ShrunkRun.signatureOf("log-matching at 9 ms: t-0 on node 3"))
        .isNotEqualTo(ShrunkRun.signatureOf("one-leader at 31,000 ms: t-0 on node 1"));
  }
}
