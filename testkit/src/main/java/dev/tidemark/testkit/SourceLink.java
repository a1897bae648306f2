package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;

/** The link through which a test cluster mirrors all topics and groups of another. */
record SourceLink(TidemarkCluster source) {
  private static final String NAME = "source";
  private static final String PREFIX = "tidemark.link." + NAME + ".";

  /** Writes the link's file below {@code root}, and returns the nodes' configs for it. */
  Map<String, String> prepare(Path root) throws IOException {
    Path dir = Files.createDirectories(root.resolve("links"));
    Properties client = new Properties();
    client.putAll(source.clientProps());
    try (Writer out = Files.newBufferedWriter(dir.resolve(NAME + ".properties"))) {
      client.store(out, null);
    }
    return Map.of("tidemark.link.config.dir", dir.toString());
  }

  void create(EngineNode node) throws IOException {
    node.alterClusterConfig(PREFIX + "cluster.id", source.clusterId());
    node.alterClusterConfig(PREFIX + "sync.interval.ms", "100");
    node.alterClusterConfig(PREFIX + "groups", ".*");
    node.alterClusterConfig(PREFIX + "topics", ".*");
  }
}
