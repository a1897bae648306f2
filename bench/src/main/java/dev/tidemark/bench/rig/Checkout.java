package dev.tidemark.bench.rig;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** The source tree that this program is part of, in which any missing product is built. */
public record Checkout(Path root) {
  /**
   * Builds the release if it is out of date, by running the launcher, and returns its directory.
   */
  public Path release(Rig rig) throws IOException, InterruptedException {
    rig.run(root.resolve("bin/tidemark").toString(), "--version");
    return root.resolve("distribution/target/dist");
  }

  /** Returns the class path of the testkit's jar and its test classes. */
  public String testkit(Rig rig) throws IOException, InterruptedException {
    Path target = root.resolve("testkit/target");
    Path tests = target.resolve("test-classes");
    if (!Files.isDirectory(tests) || testkitJar(target).isEmpty()) {
      String pom = "--file=" + root.resolve("pom.xml");
      rig.run(
          "mvn",
          "-q",
          "-B",
          "-Daether.remoteRepositoryFilter.prefixes=false",
          pom,
          "-pl",
          "testkit",
          "-am",
          "package",
          "-DskipTests");
    }
    return tests + File.pathSeparator + testkitJar(target).orElseThrow();
  }

  private static Optional<Path> testkitJar(Path target) throws IOException {
    try (Stream<Path> files = Files.list(target)) {
      return files
          .filter(file -> file.toString().matches(".*/tidemark-testkit-[\\d.]+(-SNAPSHOT)?\\.jar"))
          .max(Comparator.comparingLong(file -> file.toFile().lastModified()));
    }
  }
}
