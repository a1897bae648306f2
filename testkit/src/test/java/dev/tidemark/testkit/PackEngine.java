package dev.tidemark.testkit;

import dev.tidemark.packer.EnginePack;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.logging.LogManager;

/**
 * The build step that starts clusters to find the classes that a start needs. Its JVM must log the
 * classes that it loads: {@code -Xlog:class+load:file=LOG}.
 */
final class PackEngine {
  private PackEngine() {}

  /** The arguments are the directory of the testkit's classes and this JVM's class loading log. */
  public static void main(String[] args) throws IOException {
    LogManager.getLogManager().reset(); // keeps the clusters' logs out of the build output
    Path classes = Path.of(args[0]);
    EnginePack.rewrite(classes);
    // One broker first, so that it does not wait for classes that only a cluster needs.
    for (int brokers : List.of(1, 3)) {
      try (TidemarkCluster cluster =
          TidemarkCluster.builder().brokers(brokers).topic("orders", 1).start()) {
        BareWrite.acknowledged(cluster, "orders");
      }
    }
    EnginePack.packLoaded(classes, Path.of(args[1]));
  }
}
