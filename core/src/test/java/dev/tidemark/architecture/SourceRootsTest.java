package dev.tidemark.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The classes in Kafka's packages have one source root, so that an upgrade can review them all. */
class SourceRootsTest {
  private static final Path KAFKA = Path.of("src/main/kafka");

  @Test
  void noOtherSourceRootHoldsAForeignPackage() throws IOException {
    List<Path> roots;
    try (Stream<Path> modules = Files.list(Path.of(".."))) {
      roots =
          modules
              .flatMap(module ->
                  Stream.of(module.resolve("src/main/java"), module.resolve("src/test/java")))
              .filter(Files::isDirectory)
              .toList();
    }
    assertThat(roots).isNotEmpty();
    for (Path root : roots) {
      assertThat(sourcesIn(root))
          .filteredOn(source -> !source.startsWith("dev/tidemark"))
          .as("sources in %s that belong in core/%s", root, KAFKA)
          .isEmpty();
    }
  }

  @Test
  void theReadmeHasARowForEachClassInKafkasPackages() throws IOException {
    String readme = Files.readString(KAFKA.resolve("README.md"));
    assertThat(sourcesIn(KAFKA.resolve("java")))
        .isNotEmpty()
        .allMatch(source -> source.startsWith("kafka") || source.startsWith("org/apache/kafka"))
        .map(source -> source.getFileName().toString().replace(".java", ""))
        .allMatch(name -> readme.contains("\n| `" + name + "` |"));
  }

  private static List<Path> sourcesIn(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(file -> file.toString().endsWith(".java")).map(root::relativize).toList();
    }
  }
}
