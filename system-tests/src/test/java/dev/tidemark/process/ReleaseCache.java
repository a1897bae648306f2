package dev.tidemark.process;

import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.TimeUnit;

/**
 * The tarballs of previous releases, each built from git history on first use. They are kept
 * outside the checkout, so that a clean build does not pay for them again.
 *
 * @param checkout the root of the git repository
 * @param directory holds one {@code COMMIT.tar.gz} for each release
 */
record ReleaseCache(Path checkout, Path directory) {
  private static final int STEP_TIMEOUT_MINUTES = 20;

  static ReleaseCache ofUser() {
    String configured = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    Path caches =
        configured.isEmpty()
            ? Path.of(System.getProperty("user.home"), ".cache")
            : Path.of(configured);
    return new ReleaseCache(Path.of("..").toAbsolutePath(), caches.resolve("tidemark-releases"));
  }

  Path tarball(PreviousRelease release) throws IOException, InterruptedException {
    Path cached = directory.resolve(release.commit + ".tar.gz").toAbsolutePath();
    if (!Files.exists(cached)) {
      Files.createDirectories(directory);
      // On the same volume, so that a concurrent or killed run never leaves half a tarball.
      Path work = Files.createTempDirectory(directory, "build-").toAbsolutePath();
      try {
        Files.move(build(release, work), cached, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        new FileDirectory(directory).delete(work.getFileName().toString());
      }
    }
    return cached;
  }

  private Path build(PreviousRelease release, Path work) throws IOException, InterruptedException {
    String sources = work.resolve("sources.tar").toString();
    try {
      run(work, "git", "-C", checkout.toString(), "archive", "-o", sources, release.commit);
    } catch (IOException e) {
      throw new IOException(
          "This test builds release %s from commit %s, which cannot be read from this checkout. In a shallow clone, run 'git fetch --unshallow'. Without git history, pass -D%s=TARBALL. %s"
              .formatted(release.version(), release.commit, release.property(), e.getMessage()),
          e);
    }
    System.out.printf("Building release %s for %s%n", release.commit, directory);
    run(work, "tar", "-xf", sources);
    run(
        work,
        "mvn",
        "-q",
        "-B",
        "-Daether.remoteRepositoryFilter.prefixes=false",
        "-pl",
        release.tarballModule,
        "-am",
        "package",
        "-Dmaven.test.skip=true",
        "-Dspotless.check.skip=true",
        "-Djacoco.skip=true");
    String name = "tidemark-" + release.version() + ".tar.gz";
    Path target = work.resolve(release.tarballModule).resolve("target");
    new FileDirectory(target).syncFile(name);
    return target.resolve(name);
  }

  private static void run(Path work, String... command) throws IOException, InterruptedException {
    Path log = work.resolve("build.log");
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("TIDEMARK_ARCHIVE", "off"); // earlier builds would train one
    Process process =
        builder
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      if (!process.waitFor(STEP_TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
        throw new IOException(String.join(" ", command) + " failed: " + Files.readString(log));
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
