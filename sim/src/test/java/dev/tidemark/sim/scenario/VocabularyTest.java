package dev.tidemark.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The scenario language, and its errors for invalid lines. */
class VocabularyTest {
  private static void assertRejected(String text, String... why) {
    assertThatThrownBy(() -> Scenario.parse("story.md", text)).hasMessageContainingAll(why);
  }

  @Test
  void anUnknownLineIsReportedWithSuggestions() {
    assertRejected(
        "# t\n\n    2 fetchs", "story.md:3", "'fetchs'", "after '2'", "'fetch' or 'fetches'");
    assertRejected("# t\n    kill", "story.md:2", "not complete after 'kill'", "broker ids");
    assertRejected("# t\n    wait 5 weeks", "'weeks'", "ms, s, min or h");
    assertRejected("# t\n    expect HW of 1 was 5", "'was'", "'is'");
  }

  @Test
  void aFileWithoutATitleOrWithAMisplacedLineIsRejected() {
    assertRejected("    kill 1", "story.md:1", "title");
    assertRejected("# t\n\n        1 leads", "story.md:3", "below a step");
    assertRejected("# t\n      kill 1", "story.md:2", "four spaces");
  }

  @Test
  void commasAndLowercaseKeywordsAreAccepted() {
    assertThat(Vocabulary.read(1, "expect isr is 1, 2 and 3").args().numbers(Slot.BROKERS))
        .isEqualTo(List.of(1, 2, 3));
    assertThat(Vocabulary.read(1, "produce a b to 1, with acks=1").args().all(Slot.RECORDS))
        .isEqualTo(List.of("a", "b"));
  }

  @Test
  void theReferenceListsEveryPattern() throws IOException {
    String reference = Files.readString(Path.of("..", "docs", "reference/scenario-steps.md"));
    List<String> missing =
        Vocabulary.patterns().stream()
            .filter(pattern -> !reference.contains("`" + pattern + "`"))
            .filter(pattern -> !isNamedWithAnother(pattern))
            .toList();
    assertThat(missing).isEmpty();
  }

  @Test
  void theExamplesInTheReferenceComeFromShippedScenarios() throws IOException {
    StringBuilder shipped = new StringBuilder();
    try (Stream<Path> files = Files.list(Path.of("..", "scenarios"))) {
      for (Path file : files.toList()) {
        shipped.append(Files.readString(file));
      }
    }
    List<String> shown =
        Files.readString(Path.of("..", "docs", "develop/scenarios.md"))
            .lines()
            .filter(line -> line.matches(" {4}\\S.*| {8}.*"))
            .toList();
    assertThat(shown).hasSizeGreaterThan(20).allMatch(line -> shipped.indexOf(line + "\n") >= 0);
  }

  /** These variants of an expectation are documented together with the main form. */
  private static boolean isNamedWithAnother(String pattern) {
    return pattern.endsWith(" is empty")
        || (pattern.matches(".* (is|gives) (ERROR|MARK|nothing|an empty batch)")
            && pattern.contains("knowing"));
  }
}
