package dev.tidemark.sim.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The directory of the scenarios that ship with Tidemark. */
final class ShippedScenarios {
  private static final String SUFFIX = ".md";

  @Option(
      names = "--folder",
      paramLabel = "FOLDER",
      defaultValue = "${sys:tidemark.scenarios:-scenarios}",
      description = "The directory of named scenarios (default: the shipped ones).")
  private Path dir = Path.of("scenarios");

  /** Sorted by name. */
  List<Path> all() throws IOException {
    try (Stream<Path> files = Files.list(dir)) {
      return files.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
    }
  }

  /** Returns the file at this path if it exists, or else the shipped scenario of that name. */
  Path find(String fileOrName) {
    Path file = Path.of(fileOrName);
    Path shipped = dir.resolve(fileOrName + SUFFIX);
    return !Files.exists(file) && Files.exists(shipped) ? shipped : file;
  }

  static String name(Path file) {
    return String.valueOf(file.getFileName()).replace(SUFFIX, "");
  }
}
