package dev.tidemark.sim.planted;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.cli.SimCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/**
 * Checks that the simulator catches the planted bugs: in its scenarios, or else in a search of
 * seeds, before which it tries what the bug was last found with. The nightly profile skips that,
 * and searches the usual mix of faults from seed 1. The system properties below {@code
 * tidemark.planted} are:
 *
 * <ul>
 *   <li>{@code only=REGEX} selects bugs by name.
 *   <li>{@code seeds=200} limits each search.
 *   <li>{@code record=true} writes the runs that catch the bugs to their files.
 *   <li>{@code unaided=true} makes the usual seeds find the bugs, by default {@link
 *       #REVERTED_FIXES}, without scenarios and without replica comparison.
 * </ul>
 */
@Tag("slow")
@Tag("planted")
class PlantedBugsTest {
  private static final boolean IS_LONG = Long.getLong("tidemark.rounds", 1) > 1;
  private static final int SEEDS = Integer.getInteger("tidemark.planted.seeds", 200);
  private static final @Nullable String ONLY = System.getProperty("tidemark.planted.only");
  private static final boolean RECORDS = Boolean.getBoolean("tidemark.planted.record");
  private static final boolean IS_UNAIDED = Boolean.getBoolean("tidemark.planted.unaided");

  /**
   * No quick way to catch these is recorded, and a search can outlast the slice. So they are tried
   * only by name and in the nightly profile.
   */
  static final List<String> UNRECORDED =
      List.of(
          "an answer leaves also when the lease has ended meanwhile",
          "a share fetch acquires without the lease",
          "a share group keeps the state of lost records");

  /** The fixed faults of release b2ce1a1 that seeds must find unaided. */
  static final List<String> REVERTED_FIXES =
      List.of(
          "a follower appends batches of any epoch",
          "a move keeps what its source has truncated",
          "an exception while a request to a coordinator is sent is only logged",
          "a truncation replays only producers that are still known",
          "a follower goes on above tombstones and markers that were removed",
          "only the connection's shard remembers a batch for an unknown topic id",
          "a missing segment passes for retention or compaction",
          "compaction removes the batch that starts a leader epoch",
          "a topic is recreated while the deleted one is served",
          "a new controller waits only for the replicas and renews any lease",
          "the last resort goes by the epoch alone");

  private static boolean isSelected(PlantedBug bug) {
    if (ONLY != null) {
      return bug.name().matches(ONLY);
    }
    if (IS_UNAIDED) {
      return REVERTED_FIXES.contains(bug.name());
    }
    return !bug.isOnlyPlantedByName() && (IS_LONG || !UNRECORDED.contains(bug.name()));
  }

  /** Shared, so that its classes stay compiled. The compiler needs the second core meanwhile. */
  private static Trials trials;

  @BeforeAll
  static void createTrials(@TempDir Path folder) throws IOException {
    trials = new Trials(folder, !IS_UNAIDED);
  }

  static List<PlantedBug> selected() throws IOException {
    return PlantedFiles.all().stream().filter(PlantedBugsTest::isSelected).toList();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("selected")
  void eachBugIsCaught(PlantedBug bug) throws Exception {
    Trials.Verdict verdict = verdictOn(bug);
    System.out.println(bug + ": " + verdict.text());
    assertThat(verdict.isCaught()).as("%s: %s", bug, verdict.text()).isTrue();
    SeededRun run = verdict.run();
    if (RECORDS && run != null && !run.equals(bug.recordedRun()) && bug.scenarios().isEmpty()) {
      PlantedFiles.record(bug, run);
    }
  }

  private static Trials.Verdict verdictOn(PlantedBug bug) throws Exception {
    if (!bug.scenarios().isEmpty() && !IS_UNAIDED) {
      return trials.inScenarios(bug, bug.scenarios());
    }
    boolean isUsual = IS_UNAIDED || IS_LONG;
    String scenario = bug.recordedScenario();
    if (scenario != null && !isUsual) {
      Trials.Verdict verdict = trials.inScenarios(bug, List.of(scenario));
      if (verdict.isCaught()) {
        return verdict;
      }
    }
    SeededRun recorded = bug.recordedRun();
    return trials.inSeeds(
        bug,
        recorded == null || isUsual
            ? SeedSearch.usual(bug.topic(), SEEDS)
            : SeedSearch.from(recorded, bug.topic(), SEEDS));
  }

  @Test
  void theCommandReportsTheViolationAndHowToReproduceIt(@TempDir Path classes) throws Exception {
    PlantedFiles.named("the high watermark is the leader's log end").compileInto(classes);
    Object command =
        new PlantedClasses(classes)
            .loadClass(SimCommand.class.getName())
            .getConstructor()
            .newInstance();
    StringWriter told = new StringWriter();

    int code =
        new CommandLine(command)
            .setOut(new PrintWriter(told))
            .execute("--seed", "7", "--faults", "kill:2");

    assertThat(code).isEqualTo(1);
    assertThat(told.toString())
        .containsSubsequence(
            "seed 7: BROKEN",
            "leader-completeness at",
            "repeat it with tidemark sim --seed 7 --seconds 60 --faults kill:2",
            "still fails: tidemark sim --seed 7 --seconds 1 ",
            "its last events:",
            " arrival",
            "BROKEN: leader-completeness",
            "BROKEN: seeds [7]");
  }

  @Test
  void aBugDoesNotOutliveItsTrial(@TempDir Path none, @TempDir Path classes) throws Exception {
    PlantedFiles.named("the high watermark is the leader's log end").compileInto(classes);
    ReusedClasses reused = new ReusedClasses(none);

    String with = reused.withBug(classes, planted -> planted.play("failover"));
    String without = reused.withoutBug(restored -> restored.play("failover"));

    assertThat(with).isNotEmpty();
    assertThat(without).isEmpty();
  }
}
