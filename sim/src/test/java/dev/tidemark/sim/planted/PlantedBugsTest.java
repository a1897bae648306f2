package dev.tidemark.sim.planted;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.cli.SimCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Checks that the simulator catches planted bugs. Each build tries a few, and the nightly profile
 * all. {@code -Dtidemark.planted.seeds=200} sets the seeds per bug, and {@code
 * -Dtidemark.planted.only=REGEX} selects bugs by name. With {@code
 * -Dtidemark.planted.unaided=true}, seeds must find them, by default {@link #REVERTED_FIXES},
 * without scenarios and without replica comparison.
 */
@Tag("slow")
class PlantedBugsTest {
  private static final boolean IS_LONG = Long.getLong("tidemark.rounds", 1) > 1;
  private static final int SEEDS = Integer.getInteger("tidemark.planted.seeds", 200);
  private static final @Nullable String ONLY = System.getProperty("tidemark.planted.only");

  private static final boolean IS_UNAIDED = Boolean.getBoolean("tidemark.planted.unaided");

  /** The bugs that one of the first seeds catches. */
  private static final String QUICK =
      "consumers read beyond the high watermark|nobody waits for an old leader|any replica is elected";

  /** The fixed faults of release b2ce1a1 that seeds must find unaided. */
  private static final List<String> REVERTED_FIXES =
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

  private static final Path BUGS = Path.of("src", "test", "resources", "planted");

  private static List<PlantedBug> all() throws IOException {
    List<PlantedBug> bugs = new ArrayList<>();
    try (var files = Files.newDirectoryStream(BUGS, "*.txt")) {
      TreeMap<String, Path> sorted = new TreeMap<>();
      files.forEach(file -> sorted.put(file.getFileName().toString(), file));
      for (Path file : sorted.values()) {
        bugs.addAll(PlantedBug.read(file));
      }
    }
    return bugs;
  }

  private static List<PlantedBug> allWithReleased() throws IOException {
    List<PlantedBug> bugs = all();
    bugs.addAll(PlantedBug.read(BUGS.resolve("released.plant")));
    return bugs;
  }

  static PlantedBug named(String name) throws IOException {
    return allWithReleased().stream()
        .filter(bug -> bug.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  private static boolean isSelected(PlantedBug bug) {
    if (ONLY != null) {
      return bug.name().matches(ONLY);
    }
    if (IS_UNAIDED) {
      return REVERTED_FIXES.contains(bug.name());
    }
    return IS_LONG || !bug.scenarios().isEmpty() || bug.name().matches(QUICK);
  }

  @Test
  void eachBugAppliesToTheCurrentCode(@TempDir Path folder) throws IOException {
    List<PlantedBug> bugs = allWithReleased();
    List<String> faults = new ArrayList<>();
    for (int i = 0; i < bugs.size(); i++) {
      try {
        bugs.get(i).compileInto(Files.createDirectory(folder.resolve(String.valueOf(i))));
      } catch (AssertionError e) {
        faults.add(e.getMessage());
      }
    }
    assertThat(String.join("\n\n", faults)).isEmpty();
    assertThat(bugs).hasSizeGreaterThanOrEqualTo(40);
    assertThat(bugs).extracting(PlantedBug::name).containsAll(REVERTED_FIXES);
  }

  @Test
  void eachBugIsCaught(@TempDir Path folder) throws Exception {
    List<String> missed = new ArrayList<>();
    List<PlantedBug> bugs =
        (ONLY == null && !IS_UNAIDED ? all() : allWithReleased())
            .stream().filter(PlantedBugsTest::isSelected).toList();
    assertThat(bugs).isNotEmpty();
    ReusedClasses reused = new ReusedClasses(Files.createDirectory(folder.resolve("none")));
    for (int i = 0; i < bugs.size(); i++) {
      PlantedBug bug = bugs.get(i);
      Path classes = Files.createDirectory(folder.resolve(String.valueOf(i)));
      bug.compileInto(classes);
      List<String> outcomes = reused.withBug(classes, planted -> outcomes(bug, planted));
      if (!outcomes.stream().allMatch(one -> one.startsWith(PlantedRun.CAUGHT))) {
        // A bug in a static initializer takes effect only in a new copy of the classes.
        outcomes = outcomes(bug, new PlantedClasses(classes));
      }
      for (String told : outcomes) {
        System.out.println(bug.name() + ": " + told);
        // A bug that merely throws proves nothing about the checkers.
        if (!told.startsWith(PlantedRun.CAUGHT) || told.contains("an event failed")) {
          missed.add(bug.name());
        }
      }
    }
    assertThat(missed).isEmpty();
  }

  @Test
  void theCommandReportsTheViolationAndHowToReproduceIt(@TempDir Path classes) throws Exception {
    named("the high watermark is the leader's log end").compileInto(classes);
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

  private static List<String> outcomes(PlantedBug bug, PlantedClasses classes)
      throws ReflectiveOperationException {
    List<String> outcomes = new ArrayList<>();
    for (String scenario : IS_UNAIDED ? List.<String>of() : bug.scenarios()) {
      outcomes.add(classes.play(scenario));
    }
    return outcomes.isEmpty() ? List.of(classes.run(SEEDS, bug.topic(), !IS_UNAIDED)) : outcomes;
  }

  @Test
  void aBugDoesNotOutliveItsTrial(@TempDir Path none, @TempDir Path classes) throws Exception {
    named("the high watermark is the leader's log end").compileInto(classes);
    ReusedClasses reused = new ReusedClasses(none);

    String with = reused.withBug(classes, planted -> planted.play("failover"));
    String without = reused.withoutBug(restored -> restored.play("failover"));

    assertThat(with).startsWith(PlantedRun.CAUGHT);
    assertThat(without).isEqualTo("not caught by failover");
  }
}
