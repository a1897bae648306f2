package dev.tidemark.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a failing scenario is reported. */
class ScenarioRunTest {
  private static final String STAGE = "# t\n    broker 1\n    topic events on 1\n";
  private final List<String> told = new ArrayList<>();

  private ScenarioRun.Outcome run(String text) throws IOException {
    return new ScenarioRun(Scenario.parse("story.md", text), told::add).run();
  }

  @Test
  void aFailedExpectationIsReportedWithItsLineAndTheActualState() throws IOException {
    ScenarioRun.Outcome outcome = run(STAGE + "\n    expect LEO of 1 is 5\n\nNever told.");
    assertThat(outcome.passed()).isFalse();
    assertThat(outcome.failure())
        .isEqualTo("story.md:5: expect LEO of 1 is 5\n  expected: 5\n    actual: 0");
    assertThat(told).doesNotContain("Never told.");
  }

  @Test
  void aChangedPictureIsReportedWithItsLine() throws IOException {
    ScenarioRun.Outcome outcome = run(STAGE + "        1 leads e0  HW 7  LEO 7\n");
    assertThat(outcome.failure()).isNull();
    assertThat(outcome.differences()).hasSize(1).allMatch(line -> line.startsWith("story.md:4:"));
    assertThat(told).contains("        1 leads e0  HW 0  LEO 0  [|]");
  }

  @Test
  void aKilledControllerElectsNoLeaderUntilItStarts() throws IOException {
    String story =
        """
        # t
            brokers 1, 2, 3
            topic t on 1, 2, 3
            kill the controller
            kill 1
            wait 20 s
            expect 2 leads
        """;
    assertThat(run(story).failure()).startsWith("story.md:7: expect 2 leads");
    assertThat(run(story.replace("wait 20 s", "start the controller\n    wait 20 s")).failure())
        .isNull();
  }

  @Test
  void anImpossibleStepIsAnErrorInTheFile() {
    assertThatThrownBy(() -> run("# t\n    kill 1"))
        .hasMessageContaining("story.md:2: there is no");
    assertThatThrownBy(() -> run(STAGE + "    kill 4"))
        .hasMessageContaining("no broker 4; the brokers are 1");
    assertThatThrownBy(() -> run(STAGE + "    1 fetches"))
        .hasMessageContaining("is not following a leader");
    assertThatThrownBy(() -> run("# t\n    brokers 1, 2\n    topic t on 1, 2\n    2 fetches"))
        .hasMessageContaining("'hold replication'");
    assertThatThrownBy(() -> run(STAGE + "    expect x is pending"))
        .hasMessageContaining("no produced batch begins with 'x'");
  }
}
