package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A release that the current code must upgrade from. Both report version 0.1.0. Its distribution is
 * the tarball that the property {@code tidemark.upgrade.from.COMMIT} names, or one built from git
 * history.
 */
public enum PreviousRelease {
  FIRST("57ce7a5"),
  SECOND("b2ce1a1");

  private static final int BUILD_TIMEOUT_MINUTES = 20;

  final String commit;

  PreviousRelease(String commit) {
    this.commit = commit;
  }

  private String property() {
    return "tidemark.upgrade.from." + commit;
  }

  public Installation install() throws Exception {
    String given = System.getProperty(property(), "");
    return Installation.unpack(given.isEmpty() ? build() : Path.of(given));
  }

  private Path build() throws Exception {
    Path sources = Installation.get().newDirectory("release");
    run(sources, "git", "-C", "..", "archive", "-o", sources + "/sources.tar", commit);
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

  private void run(Path sources, String... command) throws Exception {
    Path log = sources.resolve("build.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      boolean succeeded =
          process.waitFor(BUILD_TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
      assertThat(succeeded)
          .as(
              "%s (without git history, pass -D%s=TARBALL): %s",
              List.of(command), property(), Files.readString(log))
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
  }
}
