package dev.tidemark.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the checks' sources with the tests that use {@link PrintedRemedies}. */
class RemedyCoverageTest {
  private static final String SERVER = "../server/src/main/java/dev/tidemark/server/";
  private static final String FOLLOWED = "\\.(?:follow|cure|printed)\\(\\s*";

  @Test
  void everyCommandInARemedyIsRunAsPrinted() throws IOException {
    Set<String> suggested =
        inChecks(
            "(?:(?:[\"']|run: )tidemark |SuggestedCommand\\.of\\(\\s*\")([a-z][a-z-]*(?: [a-z][a-z-]*)?)");
    assertThat(suggested)
        .containsExactlyInAnyOrderElementsOf(inTests(FOLLOWED + "\"[a-z-]+\",\\s*\"([a-z -]+)\""));
  }

  @Test
  void everyCheckHasItsRemedyFollowed() throws IOException {
    Set<String> checks = inChecks("\"([a-z]+(?:-[a-z]+)+)\"");
    checks.removeAll(inTests(FOLLOWED + "\"([a-z-]+)\""));
    assertThat(checks).isEmpty();
  }

  /** The remedies of tiered storage need a store, which only the system tests have. */
  private static Set<String> inTests(String regex) throws IOException {
    Set<String> found = matches("src/test/java", regex);
    found.addAll(matches("../system-tests/src/test/java/dev/tidemark/process", regex));
    return found;
  }

  private static Set<String> inChecks(String regex) throws IOException {
    Set<String> found = matches(SERVER + "diagnosis", regex);
    found.addAll(matches(SERVER + "contract", regex));
    return found;
  }

  private static Set<String> matches(String directory, String regex) throws IOException {
    Set<String> found = new TreeSet<>();
    try (Stream<Path> files = Files.walk(Path.of(directory))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Pattern.compile(regex)
            .matcher(Files.readString(file))
            .results()
            .forEach(match -> found.add(match.group(1)));
      }
    }
    return found;
  }
}
