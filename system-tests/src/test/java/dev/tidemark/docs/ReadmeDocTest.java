package dev.tidemark.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.DocumentedCommands;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ReadmeDocTest {
  @Test
  void theExampleIsATestThatRuns() throws IOException {
    String example = new DocumentedCommands("../README.md", Path.of(".")).blocks("java").get(0);

    assertThat(Path.of("../examples/src/test/java/dev/tidemark/examples/OrdersTest.java"))
        .content(UTF_8)
        .contains(example);
  }
}
