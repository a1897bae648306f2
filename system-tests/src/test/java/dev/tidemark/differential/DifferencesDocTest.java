package dev.tidemark.differential;

import dev.tidemark.docs.GeneratedSection;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/internals/differences.md lists the differential test's intended differences.
 * Pass {@code -Dsurefire.extra=-Dtidemark.rewrite.docs=true} to Maven to regenerate the list.
 */
class DifferencesDocTest {
  private static final Path DOC = Path.of("../docs/internals/differences.md");

  @Test
  void theDocumentedDifferencesAreThoseOfTheDifferentialTest() throws IOException {
    GeneratedSection.require(DOC, "from the differential test", table());
  }

  private static String table() throws IOException {
    StringBuilder text =
        new StringBuilder("| Case | Kafka | Tidemark | Reason |\n|---|---|---|---|\n");
    for (IntendedDifference one : IntendedDifference.load()) {
      text.append(
          "| %s | %s | %s | %s |\n".formatted(one.where(), one.kafka(), one.tidemark(), one.why()));
    }
    return text.toString();
  }
}
