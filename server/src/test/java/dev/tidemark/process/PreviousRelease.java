package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The distribution of release 0.1.0: the tarball that {@value #PROPERTY} names, or one built from
 * git history.
 */
public final class PreviousRelease {
  static final String COMMIT = "57ce7a5";
  private static final String PROPERTY = "tidemark.upgrade.from";
  private static final int BUILD_TIMEOUT_MINUTES = 20;

  private PreviousRelease() {}

  public static Installation install() throws Exception {
    String given = System.getProperty(PROPERTY, "");
    return Installation.unpack(given.isEmpty() ? build() : Path.of(given));
  }

  private static Path build() throws Exception {
    Path sources = Installation.get().newFolder("release");
    run(sources, "git", "-C", "..", "archive", "-o", sources + "/sources.tar", COMMIT);
    run(sources, "tar", "-C", sources.toString(), "-xf", sources + "/sources.tar");
    run(
        sources,
        "mvn",
        "-q",
        "-B",
        "-f",
        sources + "/pom.xml",
        "-pl",
        "server",
        "-am",
        "package",
        "-Dmaven.test.skip=true",
        "-Dspotless.check.skip=true",
        "-Djacoco.skip=true");
    return sources.resolve("server/target/tidemark-0.1.0.tar.gz");
  }

  private static void run(Path sources, String... command) throws Exception {
    Path log = sources.resolve("build.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      boolean succeeded =
          process.waitFor(BUILD_TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
      assertThat(succeeded)
          .as(
              "%s (without git history, pass -D%s=TARBALL): %s",
              List.of(command), PROPERTY, Files.readString(log))
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
  }
}
