package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A release that the current code must upgrade from. Its distribution is the tarball that the
 * property {@code tidemark.upgrade.from.COMMIT} names, or one built from git history.
 */
public enum PreviousRelease {
  FIRST("57ce7a5", "0.1.0", "server"),
  SECOND("b2ce1a1", "0.1.0", "server"),
  THIRD("6d35ec63", "0.2.0", "distribution");

  private static final int BUILD_TIMEOUT_MINUTES = 20;

  final String commit;
  private final String version;
  private final String tarballModule;

  PreviousRelease(String commit, String version, String tarballModule) {
    this.commit = commit;
    this.version = version;
    this.tarballModule = tarballModule;
  }

  /** The version that its nodes report. */
  public String version() {
    return version;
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
        tarballModule,
        "-am",
        "package",
        "-Dmaven.test.skip=true",
        "-Dspotless.check.skip=true",
        "-Djacoco.skip=true");
    return sources.resolve(tarballModule + "/target/tidemark-" + version + ".tar.gz");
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
