package dev.tidemark.sim.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The output and exit codes of {@code tidemark scenario}. */
class ScenarioCommandTest {
  private static final String STORY =
      "# A story\n\n    broker 1\n    topic events on 1\n\n    expect LEO of 1 is %d\n";

  @TempDir private Path folder;
  private final StringWriter told = new StringWriter();
  private final StringWriter complaints = new StringWriter();

  private int run(String... args) {
    return new CommandLine(new ScenarioCommand())
        .setOut(new PrintWriter(told, true))
        .setErr(new PrintWriter(complaints, true))
        .execute(args);
  }

  private Path file(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text);
  }

  @Test
  void aPassingScenarioIsPrintedAndExitsWithZero() throws IOException {
    Path story = file("story.md", STORY.formatted(0));
    assertThat(run("run", story.toString())).isZero();
    assertThat(told.toString())
        .contains("    topic events on 1", "        1 leads e0  HW 0  LEO 0  [|]");
    assertThat(story).hasContent(STORY.formatted(0));
  }

  @Test
  void rewritePutsThePicturesIntoTheFile() throws IOException {
    Path story = file("story.md", STORY.formatted(0));
    assertThat(run("run", "--rewrite", "--quiet", story.toString())).isZero();
    assertThat(story).content().contains("\n        1 leads e0  HW 0  LEO 0  [|]\n");

    Files.writeString(story, Files.readString(story).replace("HW 0", "HW 3"));
    assertThat(run("run", "--quiet", story.toString())).isEqualTo(1);
    assertThat(complaints.toString()).contains("story.md:5: the picture differs from the file");
  }

  @Test
  void aFailingScenarioExitsWithOneAndIsNotRewritten() throws IOException {
    Path story = file("story.md", STORY.formatted(7));
    assertThat(run("run", "--rewrite", story.toString())).isEqualTo(1);
    assertThat(complaints.toString()).contains("story.md:6: expect LEO of 1 is 7");
    assertThat(story).hasContent(STORY.formatted(7));
  }

  @Test
  void anUnreadableOrInvalidScenarioExitsWithTwo() throws IOException {
    assertThat(run("run", "no-such-story")).isEqualTo(2);
    assertThat(run("run", file("bad.md", "# t\n    dance").toString())).isEqualTo(2);
    assertThat(run()).isEqualTo(2);
    assertThat(complaints.toString()).contains("neither a file nor", "'dance' is not understood");
  }

  @Test
  void theListHasNamesAndTitlesAndANameIsEnoughToRunOne() throws IOException {
    file("short.md", STORY.formatted(0));
    assertThat(run("list", "--folder", folder.toString())).isZero();
    assertThat(told.toString()).contains("short  A story");
    assertThat(complaints.toString()).isEmpty();
    assertThat(run("run", "--quiet", "--folder", folder.toString(), "short")).isZero();
    assertThat(told.toString()).contains("held    A story");
  }

  @Test
  void theListIsInLearningOrderAndStandardOutputHasOnlyScenarios() throws IOException {
    List<String> names = new ArrayList<>(List.of("added"));
    file("added.md", STORY.formatted(0));
    try (var shipped = Files.newDirectoryStream(Path.of("..", "scenarios"))) {
      for (Path scenario : shipped) {
        Files.copy(scenario, folder.resolve(scenario.getFileName()));
        names.add(ShippedScenarios.name(scenario));
      }
    }

    assertThat(run("list", "--folder", folder.toString())).isZero();

    assertThat(told.toString().lines().map(line -> line.split(" ", 2)[0]))
        .startsWith("safe-prefix", "high-watermark")
        .containsExactlyInAnyOrderElementsOf(names);
    assertThat(complaints.toString().lines()).startsWith("Start here:").endsWith("Other:");
  }

  @Test
  void aScenarioPassesHoweverAnEditorSavedIt() throws IOException {
    Path story = file("story.md", STORY.formatted(0).replace("A story", "Marée"));
    assertThat(run("run", "--rewrite", story.toString())).isZero();
    String text = Files.readString(story);

    for (byte[] saved :
        List.of(
            text.replace("\n", "\r\n").getBytes(UTF_8),
            text.replace("\n", "    \n").getBytes(UTF_8),
            text.replace("\n", "\n\n").getBytes(UTF_8),
            ("\uFEFF" + text).getBytes(UTF_8),
            text.replace(" ", "\u00a0").getBytes(UTF_8),
            text.getBytes(UTF_16))) {
      Files.write(story, saved);
      told.getBuffer().setLength(0);
      assertThat(run("run", "--quiet", story.toString())).as("%s", complaints).isZero();
      assertThat(told.toString()).isEqualToIgnoringNewLines("held    Marée");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\t%s",
        "  %s",
        "%s",
        "Prose.\n%s",
        "```\n%s\n```",
        "\u00a0\u00a0%s",
        "        %s"
      })
  void aMisindentedStepIsAnError(String layout) throws IOException {
    Path story = file("story.md", STORY.formatted(0) + layout.formatted("expect LEO of 1 is 7"));

    assertThat(run("run", "--rewrite", story.toString())).isEqualTo(2);
    assertThat(complaints.toString())
        .contains("story.md:", "'expect LEO of 1 is 7' reads as a step");
  }

  @Test
  void wrappedProseMayReadAsAStep() throws IOException {
    Path story = file("story.md", STORY.formatted(0) + "\nAll of this happens on\nbroker 1\n");

    assertThat(run("run", story.toString())).isZero();
  }
}
