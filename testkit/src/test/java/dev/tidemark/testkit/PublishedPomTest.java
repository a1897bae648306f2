package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class PublishedPomTest {
  /** Gradle activates such a profile regardless of its other conditions, such as an old JDK. */
  @Test
  void noProfileIsActivatedByAnAbsentProperty() {
    assertThat(Path.of("pom.xml"))
        .content()
        .contains("<profile>")
        .doesNotContainPattern("<name>\\s*!");
  }
}
