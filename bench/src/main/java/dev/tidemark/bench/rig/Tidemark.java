package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** An unpacked Tidemark release, which runs with the JVM flags of its launcher. */
public record Tidemark(String launcher, String description) implements Product {
  /** Opens a release's tarball or directory. */
  public static Tidemark of(Rig rig, Path release) throws IOException, InterruptedException {
    Path home = release.toAbsolutePath();
    if (Files.isRegularFile(release)) {
      home = rig.newDirectory("release");
      rig.run("tar", "-xzf", release.toString(), "-C", home.toString(), "--strip-components=1");
    }
    Path launcher = home.resolve("bin/tidemark");
    if (!Files.isExecutable(launcher)) {
      throw new IOException(
          release + " has no bin/tidemark; name a release's tarball or directory");
    }
    // Report whether a class archive is shipped: only a shipped one holds JIT profiles, which skews
    // a comparison if just one build has it.
    boolean shipped =
        Files.exists(home.resolve("lib/tidemark-" + System.getProperty("java.version") + ".aot"));
    return new Tidemark(
        launcher.toString(),
        "%s, %s a shipped class archive for this JDK"
            .formatted(rig.run(launcher.toString(), "--version"), shipped ? "with" : "without"));
  }

  @Override
  public Map<String, String> config(ClusterSpec spec) {
    return Map.of();
  }

  @Override
  public boolean alwaysHasQuorum() {
    return false;
  }

  @Override
  public List<String> format(Path config) {
    return List.of(launcher, "format", "--config", config.toString());
  }

  @Override
  public List<String> server(Path config, Path log) {
    return List.of(launcher, "server", "--config", config.toString());
  }
}
